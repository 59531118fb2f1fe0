-- SPDX-License-Identifier: BSD-3-Clause
-- Starling dissector for Wireshark and tshark 4.0 or later. lib/wire/WIRE.md specifies the format.
--   tshark -X lua_script:scripts/packaging/wireshark/starling.lua -r FILE      or copy it to ~/.local/lib/wireshark/plugins/
-- To see the contents of encrypted packets, capture them with `starling capture --decrypt`.

local starling = Proto("starling", "Starling gossip")
local UDP_PORT = 7947
local HEADER_BYTES, SIGNATURE_BYTES = 72, 64

-- tests/unit/wire/dissector_test.cc compares the numbers and names below with the library's.
local FRAMES = {
    [1] = "PING",
    [2] = "ACK",
    [3] = "NACK",
    [4] = "PING_REQ",
    [5] = "GOSSIP",
    [6] = "SYNC_REQUEST",
    [7] = "SYNC",
    [8] = "PULL",
    [9] = "STATE_REQUEST",
    [10] = "STATE",
    [11] = "OLD_COUNTER",
    [12] = "LOG",
}
local SUITES = {
    [1] = "AES-128-GCM",
    [2] = "AES-256-GCM",
    [3] = "ChaCha20-Poly1305",
}
local STATUSES = { [0] = "alive", [1] = "suspect", [2] = "dead", [3] = "left" }
local STORES = { [1] = "key-value state", [2] = "events", [3] = "policy records" }
local FORMS = { [0] = "sums", [1] = "items", [2] = "wanted" }
local OPERATIONS = { [0] = "set", [1] = "revoke", [2] = "allow" }
local COPY_STATES = { [0] = "unknown", "incomplete", "no-space", "behind", "verified", "small-mtu" }
local TABLE_OPERATIONS = {
    "SET", "ADD", "DELETE", "EXPIRE", "LEARN", "SKIP", "BEGIN", "COVER", "ENTRY", "BOUND", "AUDIT",
}
local RESPONSES = { [2] = true, [3] = true, [7] = true, [10] = true }
local REQUESTS = { [1] = true, [4] = true, [6] = true, [9] = true }

local f = {}
local function field(name, kind, title, ...)
    f[name] = ProtoField[kind]("starling." .. name, title, ...)
end

field("version", "uint8", "Version")
field("type", "uint8", "Type", base.DEC, FRAMES)
field("flags", "uint8", "Flags", base.HEX)
field("cipher", "uint8", "Cipher", base.DEC, SUITES)
field("encrypted", "bool", "Encrypted", 8, nil, 0xff)
field("cluster", "uint32", "Cluster", base.HEX)
field("sender", "uint64", "Sender", base.HEX)
field("sender.name", "string", "Sender name")
field("salt", "uint64", "Boot salt", base.HEX)
field("key", "uint16", "Cluster key ID", base.HEX)
field("check", "uint16", "Check", base.HEX)
field("lane", "uint8", "Lane", base.DEC, nil, 0x3f)
field("plane_b", "bool", "Encrypted for plane b", 8, nil, 0x40)
field("pair", "bool", "For one member", 8, nil, 0x80)
field("counter", "uint64", "Counter")
field("probe", "uint32", "Probe or session", base.HEX)
field("unsettled", "uint24", "Unsettled changes", base.DEC, nil, 0x7fffff)
field("joining", "bool", "Joining", 24, nil, 0x800000)
field("view_hash", "uint64", "View hash", base.HEX)
field("authority_revision", "uint64", "Authority revision")
field("tag", "bytes", "Tag")
field("ciphertext", "bytes", "Ciphertext")
field("response_in", "framenum", "Response in", base.NONE, frametype.RESPONSE)
field("response_to", "framenum", "Response to", base.NONE, frametype.REQUEST)
field("response_time", "relative_time", "Response time")
-- bodies
field("target", "uint64", "Target", base.HEX)
field("prober", "uint64", "Prober", base.HEX)
field("old.lane", "uint8", "Lane of the rejected packet")
field("old.counter", "uint64", "Highest accepted counter")
field("first", "uint64", "First id", base.HEX)
field("last", "uint64", "Last id", base.HEX)
field("sync_salt", "uint64", "Salt", base.HEX)
field("live", "uint32", "Live members or items")
field("response_max", "uint32", "Maximum response size")
field("store", "uint8", "Store type", base.DEC, STORES)
field("reserved", "bytes", "Reserved")
-- records
field("record", "uint8", "Record")
field("record.flags", "uint8", "Flags", base.HEX)
field("record.signed", "bool", "Signed", 8, nil, 0x01)
field("record.length", "uint16", "Length")
field("record.contents", "bytes", "Contents")
field("signature", "bytes", "Signature")
field("member", "uint64", "Member", base.HEX)
field("member.name", "string", "Name")
field("member.zone", "string", "Zone")
field("member.fields", "bytes", "Fields")
field("member.status", "uint8", "Status", base.DEC, STATUSES)
field("member.generation", "uint64", "Generation")
field("member.refutations", "uint32", "Refutations")
field("member.ipv4", "ipv4", "IPv4 address")
field("member.ipv4_port", "uint16", "IPv4 port")
field("member.ipv6", "ipv6", "IPv6 address")
field("member.ipv6_port", "uint16", "IPv6 port")
field("member.name_bytes", "uint8", "Name length")
field("member.zone_bytes", "uint8", "Zone length")
field("member.fields_bytes", "uint8", "Fields length")
field("member.departure", "uint8", "Departure mark", base.DEC, { [0] = "none", [1] = "left", [2] = "dead" }, 0x03)
field("member.outdated", "bool", "Outdated claim", 8, nil, 0x04)
field("member.key", "bytes", "Public key")
field("member.certificate", "bytes", "Certificate")
field("accuser", "uint64", "Accuser", base.HEX)
field("accuser_fingerprint", "uint16", "Fingerprint of a known accuser", base.HEX)
field("zone", "uint64", "Zone", base.HEX)
field("item", "uint64", "Item", base.HEX)
field("item.version", "absolute_time", "Version", base.UTC)
field("item.deleted", "bool", "Deleted")
field("item.member", "uint64", "Member", base.HEX)
field("item.hops", "uint8", "Hop count")
field("item.form", "uint8", "Form", base.HEX)
field("item.remaining_ttl", "uint32", "Remaining TTL (ms)")
field("item.ttl", "uint32", "Original TTL (ms)")
field("item.key", "string", "Key")
field("item.value", "bytes", "Value")
field("item.text", "string", "Value as text")
field("item.digest", "uint32", "Digest after this change", base.HEX)
field("item.value_bytes", "uint16", "Value length")
field("log.writer", "uint64", "Writer", base.HEX)
field("log.run", "uint32", "Run", base.HEX)
field("log.sum", "uint32", "Sum of entry hashes", base.HEX)
field("log.newest", "uint64", "Newest version")
field("log.verified", "uint64", "Verified version")
field("log.after", "uint64", "After version")
field("log.through", "uint64", "Through version")
field("log.last", "bool", "Last", 8, nil, 0x04)
field("log.position", "uint64", "Position")
field("log.ranges_max", "uint16", "Maximum ranges")
field("relay.end", "uint64", "End of the subtree", base.HEX)
field("relay.hops", "uint8", "Hops")
field("relay.end_zone", "uint64", "End of the subtree's zones", base.HEX)
field("relay.root", "uint64", "Root of the subtree", base.HEX)
field("relay.direct", "bool", "Direct", 8, nil, 0x08)
field("stream.wants_ack", "bool", "Wants acknowledgment", 8, nil, 0x02)
field("stream.poll", "bool", "Poll", 8, nil, 0x04)
field("stream.declining", "bool", "Declining", 8, nil, 0x02)
field("stream.received", "uint64", "Received frames", base.HEX)
field("stream.pause", "uint32", "Pause (us)")
field("log.salt", "uint32", "Salt", base.HEX)
field("log.hash", "uint32", "Hash", base.HEX)
field("table.id", "uint64", "Table", base.HEX)
field("table.owner", "bool", "Owner", 8, nil, 0x02)
field("table.leaving", "bool", "Leaving", 8, nil, 0x04)
field("table.wants_reply", "bool", "Wants a reply", 8, nil, 0x08)
field("table.merges", "bool", "Requests a merge", 8, nil, 0x10)
field("table.no_space", "bool", "No space", 8, nil, 0x20)
field("table.ended", "bool", "Accepted transfer has ended", 8, nil, 0x40)
field("table.has_note", "bool", "Has a note", 8, nil, 0x80)
field("table.wants_report", "bool", "Wants a report", 8, nil, 0x02)
field("table.time", "uint64", "Time (ns)")
field("table.echo", "bytes", "Echoed run and time")
field("table.echo_delay", "uint32", "Echo delay (us)")
field("table.max_keys", "uint32", "Key quota")
field("table.max_bytes", "uint32", "Byte quota")
field("table.transfer", "uint32", "Transfer", base.HEX)
field("table.frame", "uint32", "Frame")
field("table.accepted", "uint32", "Accepted transfer", base.HEX)
field("table.lag", "uint32", "Recipient's lag (ms)")
field("table.state", "uint8", "Recipient's state", base.DEC, COPY_STATES, 0x0f)
field("table.readiness", "uint8", "Readiness", base.DEC, nil, 0x70)
field("table.barrier", "uint32", "Barrier")
field("table.paths", "uint8", "Paths")
field("table.runs", "uint8", "Runs in the history")
field("table.origin", "bytes", "Origin, or clock")
field("table.version", "uint64", "Version")
field("table.buffered", "bytes", "Buffered frames")
field("table.sets", "uint64", "Unshared sets")
field("table.operation", "uint8", "Operation", base.DEC, TABLE_OPERATIONS)
field("table.distance", "uint64", "Distance from the previous version, and flags")
field("table.value_bytes", "uint64", "Value length")
field("table.item", "uint64", "Item ID or digest", base.HEX)
field("event.time", "uint64", "Lamport time")
field("event.version", "bytes", "Version suffix")
field("event.name_bytes", "uint8", "Name length")
field("event.name", "string", "Event")
field("event.payload", "bytes", "Payload")
field("message.receiver", "uint64", "Receiver", base.HEX)
field("message.generation", "uint64", "Receiver's generation")
field("message.flags", "uint16", "Message flags", base.HEX)
field("message.topic_bytes", "uint8", "Topic length")
field("message.topic", "string", "Topic")
field("message.payload", "bytes", "Payload")
field("policy.revision", "uint64", "Revision")
field("policy.signer", "uint16", "Signer", base.HEX)
field("policy.operation", "uint8", "Operation", base.DEC, OPERATIONS)
field("policy.from", "uint32", "Valid from (s)")
field("policy.until", "uint32", "Valid until (s)")
field("transitive", "uint64", "Transitive record", base.HEX)
field("transitive.word", "uint64", "Word", base.HEX)
field("summary.changes", "uint24", "Changes in the last second")
field("summary.hash", "uint64", "Sum of hashes", base.HEX)
field("have", "uint32", "Item (upper half)", base.HEX)
field("have.time", "uint16", "Version timestamp (65 ms units)")
field("lease.receiver", "uint64", "Receiver", base.HEX)
field("lease.instance_id", "uint64", "Candidate instance ID", base.HEX)
field("lease.number", "uint32", "ASK sequence number")
field("lease.version", "uint16", "Voter list version")
field("lease.duration", "uint16", "Lease duration (ms)")
field("lease.voters", "uint64", "Voter list hash", base.HEX)
field("lease.groups", "bytes", "Group bitmap")
field("lease.term", "uint64", "Term")
field("lease.group", "uint32", "Group name hash", base.HEX)
field("lease.address", "ipv4", "IPv4 address")
field("lease.address6", "uint32", "IPv6 address hash", base.HEX)
field("lease.count", "uint8", "Count")
field("lease.roles", "bytes", "Roles")
field("lease.holder", "uint64", "Holder", base.HEX)
field("lease.remaining", "uint16", "Free in (ms)")
field("lease.step", "uint32", "Step", base.DEC, { "INVITE", "REQUEST", "YOURS", "FREE", "YIELDED", "PREEMPT" })
field("bucket", "uint32", "Bucket")
field("bucket.depth", "uint8", "Depth")
field("bucket.bits", "uint8", "Sub-bucket bits")
field("bucket.live", "uint16", "Live members")
field("bucket.hash", "uint32", "Hash", base.HEX)
field("bucket.differs", "bytes", "Differing sub-buckets")
field("bucket.skipped", "uint16", "Skipped buckets")
field("bucket.form", "uint8", "Form", base.DEC, FORMS, 0xc0)
field("bucket.count", "uint8", "Count", base.DEC, nil, 0x3f)
field("bucket.mark", "uint16", "Mark", base.HEX)
field("bucket.word", "uint64", "Word", base.HEX)
field("bucket.content", "uint16", "Content mark", base.HEX)

local fields = {}
for _, one in pairs(f) do
    fields[#fields + 1] = one
end
starling.fields = fields

local malformed = ProtoExpert.new("starling.malformed", "Malformed", expert.group.MALFORMED, expert.severity.ERROR)
local unknown = ProtoExpert.new("starling.unknown", "Unknown record type", expert.group.UNDECODED, expert.severity.NOTE)
starling.experts = { malformed, unknown }

-- State collected from earlier packets in the capture.
local names     -- cluster and member ID -> member name
local requests -- hosts and probe number -> frame number and time of the request
local matches  -- frame number -> matching request or response

function starling.init()
    names, requests, matches = {}, {}, {}
end

-- ---- reading ----

-- A cursor that consumes a byte range and adds the fields to a protocol tree.
local Reader = {}
Reader.__index = Reader

local function new_reader(tree, range, frame)
    return setmetatable({ tree = tree, range = range, at = 0, frame = frame }, Reader)
end

function Reader:remaining_bytes()
    return self.range:len() - self.at
end

function Reader:consume(bytes)
    if bytes < 0 or bytes > self:remaining_bytes() then
        error("truncated contents")
    end
    local slice = self.range(self.at, bytes)
    self.at = self.at + bytes
    return slice
end

-- Adds a field and returns its tree item and byte range. Returns nothing for an empty field.
function Reader:add(name, bytes, ...)
    if bytes ~= 0 then
        local slice = self:consume(bytes)
        return self.tree:add(f[name], slice, ...), slice
    end
end

function Reader:add_uint(name, bytes)
    local _, slice = self:add(name, bytes)
    return slice:uint()
end

function Reader:add_repeated(name, bytes)
    while self:remaining_bytes() > 0 do
        self:add(name, bytes)
    end
end

-- Adds a member ID, with the member's name if an earlier ALIVE record provided it.
function Reader:add_member_id(name)
    local item, slice = self:add(name, 8)
    local known = names[self.frame.cluster .. slice:bytes():tohex()]
    if known then
        item:append_text(" (" .. known .. ")")
    end
    return known or "0x" .. slice:bytes():tohex():lower(), slice
end

-- Adds a member's state word: generation, refutation count, and status.
function Reader:add_state_word()
    local word = self:consume(8)
    local low = word(5, 3):uint()
    if word:uint64() == UInt64(0) then
        self.tree:add(f["member.generation"], word, UInt64(0)):append_text(" (not known)")
        return
    end
    local started = word(0, 5):uint64()
    self.tree:add(f["member.generation"], word(0, 5), started)
        :append_text(os.date("!  (%Y-%m-%d %H:%M:%S UTC)", started:tonumber()))
    self.tree:add(f["member.refutations"], word(5, 3), math.floor(low / 4))
    self.tree:add(f["member.status"], word(7, 1), low % 4)
end

-- Adds an unsigned LEB128 number, and returns its low 32 bits.
function Reader:add_varint(name)
    local first, value, byte = self.at, UInt64(0), 128
    while byte >= 128 and self.at - first < 9 do
        byte = self:consume(1):uint()
        value = value + UInt64(byte % 128):lshift(7 * (self.at - first - 1))
    end
    self.tree:add(f[name], self.range(first, self.at - first), value)
    return value:lower()
end

-- ---- records: each function returns the record's text for the Info column ----

local function dissect_signature(r)
    if r.is_signed then
        r:add("signature", SIGNATURE_BYTES)
    end
end

local function dissect_alive(r)
    local id, id_bytes = r:add_member_id("member")
    r:add_state_word()
    local v4, v6 = r:add_uint("member.ipv4_port", 2), r:add_uint("member.ipv6_port", 2)
    local name_bytes, zone_bytes = r:add_uint("member.name_bytes", 1), r:add_uint("member.zone_bytes", 1)
    local fields_bytes = r:add_uint("member.fields_bytes", 1)
    local mark, mark_bytes = r:add("member.departure", 1)
    mark:add(f["member.outdated"], mark_bytes)
    r:add("member.ipv4", v4 ~= 0 and 4 or 0)
    r:add("member.ipv6", v6 ~= 0 and 16 or 0)
    local _, name = r:add("member.name", name_bytes)
    r:add("member.zone", zone_bytes)
    r:add("member.fields", fields_bytes)
    if r.is_signed then
        r:add("member.key", 32)
        r:add("member.certificate", r:remaining_bytes() - SIGNATURE_BYTES)
    end
    dissect_signature(r)
    names[r.frame.cluster .. id_bytes:bytes():tohex()] = name:string(ENC_UTF_8)
    return name and name:string(ENC_UTF_8) or id
end

local function dissect_left(r)
    local id = r:add_member_id("member")
    r:add_state_word()
    dissect_signature(r)
    return id
end

local function dissect_accusation(r)
    local id = r:add_member_id("member")
    r:add_state_word()
    local accuser = r:add_member_id("accuser")
    dissect_signature(r)
    return id .. " by " .. accuser
end

local function dissect_pad(r)
    r:add("record.contents", r:remaining_bytes())
end

local function dissect_zone_report(r)
    r:add("zone", 8)
end

local function dissect_want_accusers(r)
    r:add_member_id("member")
    for _ = 1, 3 do
        r:add("accuser_fingerprint", 2)
    end
end

local function dissect_bucket(r)
    r:add("bucket.depth", 1)
    local bits = r:add_uint("bucket.bits", 1)
    r:add("bucket.live", 2)
    r:add("bucket", 4)
    return nil, bits
end

local function dissect_hashes(r)
    dissect_bucket(r)
    r:add_repeated("bucket.hash", 4)
end

local function dissect_differs(r)
    local _, bits = dissect_bucket(r)
    r:add("bucket.differs", 2 ^ bits / 8)
end

local function dissect_summary(r)
    local store = r:add_uint("store", 1)
    r:add("summary.changes", 3)
    r:add("summary.hash", 8)
    return STORES[store]
end

local function dissect_have_list(r)
    local store = r:add_uint("store", 1)
    r:add("reserved", 3)
    while r:remaining_bytes() > 0 do
        r:add("have", 4)
        r:add("have.time", 2)
    end
    return STORES[store]
end

local function dissect_buckets(r)
    r:add("bucket.depth", 1)
    r:add("reserved", 3)
    r:add("bucket", 4)
    while r:remaining_bytes() > 0 do
        r:add("bucket.skipped", 2)
        local head = r:consume(1)
        local form, count = math.floor(head:uint() / 64), head:uint() % 64
        r.tree:add(f["bucket.form"], head)
        r.tree:add(f["bucket.count"], head)
        for _ = 1, form == 0 and 2 ^ count or count do
            r:add("bucket.mark", 2)
            r:add("bucket.word", form == 1 and 8 or 0)
            r:add("bucket.content", form == 1 and 2 or 0)
        end
    end
end

local function dissect_lease_header(r)
    r:add("lease.instance_id", 8)
    r:add("lease.number", 4)
    r:add("lease.version", 2)
end

local function dissect_group_ids(r)
    while r:remaining_bytes() > 0 do
        r:add("lease.group", 4)
        r:add("lease.address", 4)
        r:add("lease.address6", 4)
    end
end

local function dissect_ask(r)
    r:add_member_id("lease.receiver")
    dissect_lease_header(r)
    r:add("lease.duration", 2)
    r:add("lease.voters", 8)
    r:add("lease.groups", 12)
    r:add("lease.term", 8)
    r:consume(4)
    dissect_group_ids(r)
end

local function dissect_dot(r)
    r:add("table.version", 8)
    r:add("log.run", 4)
end

local function dissect_grant(r)
    local flags = r.range(1, 1):uint()
    dissect_lease_header(r)
    r:add("lease.groups", 12)
    r:add("lease.term", 8)
    for _ = 1, flags % 128 >= 64 and r:add_uint("lease.count", 1) or 0 do
        r:add("table.id", 8)
        dissect_dot(r)
        r:add("table.sets", 8)
    end
    r:add("lease.roles", flags % 32 >= 16 and r:add_uint("lease.count", 1) or 0)
    while r:remaining_bytes() > 0 do
        r:add_member_id("lease.holder")
        r:add("lease.remaining", 2)
        r:add("lease.groups", 12)
    end
end

local function dissect_handover(r)
    r:add_member_id("lease.receiver")
    r:add("lease.step", 4)
    dissect_group_ids(r)
end

local function dissect_message(r)
    r:add_member_id("message.receiver")
    r:add("message.generation", 5)
    r:add("message.flags", 2)
    r:add("message.topic", r:add_uint("message.topic_bytes", 1))
    r:add("message.payload", r:remaining_bytes())
end

-- Dissects the header common to key-value items, events, and policy records. Returns the originator, and the key and
-- value lengths.
local function dissect_item_header(r, version)
    r:add("item", 8)
    local word = r:consume(8)
    version(r, word)
    r.tree:add(f["item.deleted"], word(7, 1), word(7, 1):uint() % 4 ~= 0)
    local member = r:add_member_id("item.member")
    r:add("item.hops", 1)
    local form = r:add_uint("item.form", 1)
    r:add("item.remaining_ttl", form % 128 >= 64 and 4 or 0)
    local key_bytes = form % 64
    local tail_bytes = r.is_signed and 4 + SIGNATURE_BYTES or 0
    return member, key_bytes, r:remaining_bytes() - key_bytes - tail_bytes
end

local function dissect_item_trailer(r)
    r:add("item.ttl", r.is_signed and 4 or 0)
    dissect_signature(r)
end

local function dissect_version_time(r, word)
    local million, version = UInt64(1000000), word:uint64():lshift(2):rshift(8) -- in microseconds; a RANGE has flags in the top bits
    local time = NSTime((version / million):tonumber(), (version % million):tonumber() * 1000)
    r.tree:add(f["item.version"], word, time)
end

local function dissect_revision(r, word)
    r.tree:add(f["policy.revision"], word(0, 6), word:uint64():rshift(18))
end

-- Dissects the rest of a key-value item, and returns its key.
local function dissect_key_and_value(r, key_bytes, value_bytes)
    local _, key = r:add("item.key", key_bytes)
    local _, value = r:add("item.value", value_bytes)
    if value then
        r.tree:add(f["item.text"], value):set_generated()
    end
    dissect_item_trailer(r)
    return key
end

local function dissect_state(r)
    local member, key_bytes, value_bytes = dissect_item_header(r, dissect_version_time)
    r:add("log.run", 4)
    r:add("item.digest", 4)
    local key = dissect_key_and_value(r, key_bytes, value_bytes - 8)
    return member .. (key and "/" .. key:string(ENC_UTF_8) or "")
end

local function dissect_log_head(r)
    local writer = r:add_member_id("log.writer")
    r:add("log.run", 4)
    r:add("log.sum", 4)
    r:add("log.newest", 8)
    return writer
end

local function dissect_entry(r)
    local word = r:consume(8)
    dissect_version_time(r, word)
    r.tree:add(f["item.deleted"], word(7, 1), word(7, 1):uint() % 4 ~= 0)
    r.is_signed = word(0, 1):uint() >= 128
    r:add("item.digest", 4)
    local form, value_bytes = r:add_uint("item.form", 1), r:add_uint("item.value_bytes", 2)
    r:add("item.remaining_ttl", form % 128 >= 64 and 4 or 0)
    dissect_key_and_value(r, form % 64, value_bytes)
end

local function dissect_flags(r, ...)
    for _, flag in ipairs({ ... }) do
        r.tree:add(f[flag], r.range(1, 1))
    end
end

local function dissect_relay(r)
    local flags = r.range(1, 1):uint()
    dissect_flags(r, "relay.direct")
    local writer = r:add_member_id("log.writer")
    r:add("log.run", 4)
    r:add("log.after", 8)
    r:add("relay.end", 8)
    r:add("relay.hops", 1)
    r:add("relay.end_zone", flags % 4 >= 2 and 8 or 0)
    r:add("relay.root", flags % 8 >= 4 and 8 or 0)
    while r:remaining_bytes() > 0 do
        dissect_entry(r)
    end
    return writer
end

local function dissect_stream(r)
    dissect_flags(r, "stream.wants_ack", "stream.poll")
    r:add("reserved", r:remaining_bytes())
end

local function dissect_stream_ack(r)
    dissect_flags(r, "stream.declining")
    r:add("stream.received", 8)
    r:add("stream.pause", 4)
end

local function dissect_range(r)
    dissect_flags(r, "log.last")
    local writer = dissect_log_head(r)
    r:add("log.verified", 8)
    r:add("log.after", 8)
    r:add("log.through", 8)
    while r:remaining_bytes() > 0 do
        dissect_entry(r)
    end
    return writer
end

local function dissect_position(r)
    local writer = r:add_member_id("log.writer")
    r:add("log.run", 4)
    r:add("log.position", 8)
    r:add("log.ranges_max", 2)
    r:add("response_max", 2)
    return writer
end

local function dissect_audit(r)
    local writer = dissect_log_head(r)
    r:add("log.salt", 4)
    r:add("log.hash", 4)
    r:add("log.after", 8)
    r:add("log.through", 8)
    return writer
end

-- The fields of each operation: a dot (d), an ID (i), or an entry (e).
local OPERATION_FIELDS = { "de", "dde", "di", "di", "dd", "d", "d", "d", "de", "i", "i" }

local function dissect_operation(r)
    local fields = OPERATION_FIELDS[r:add_uint("table.operation", 1)] or error("unknown operation")
    for kind in fields:gmatch(".") do
        if kind == "d" then
            r:add("log.run", r:add_varint("table.distance") % 2 * 4)
        elseif kind == "i" then
            r:add("table.item", 8)
        else
            local form, value_bytes = r:add_uint("item.form", 1), r:add_varint("table.value_bytes")
            r:add("item.remaining_ttl", form % 128 >= 64 and 4 or 0)
            dissect_key_and_value(r, form % 64, value_bytes)
        end
    end
end

local function dissect_table_data(r)
    dissect_flags(r, "table.wants_report")
    r:add("table.transfer", 4)
    r:add("table.frame", 4)
    while r:remaining_bytes() > 0 do
        dissect_operation(r)
    end
end

local function dissect_table_report(r)
    dissect_flags(r, "table.owner", "table.leaving", "table.wants_reply", "table.merges", "table.no_space", "table.ended",
        "table.has_note")
    r:add("table.id", 8)
    r:add("log.run", 4)
    r:add("table.time", 8)
    r:add("table.echo", 12)
    for _, name in ipairs({ "echo_delay", "max_keys", "max_bytes", "transfer", "frame", "accepted", "lag" }) do
        r:add("table." .. name, 4)
    end
    local _, state = r:add("table.state", 1)
    r.tree:add(f["table.readiness"], state)
    r:add("table.paths", 1)
    local count = r:add_uint("table.runs", 1)
    r:add("table.origin", 12)
    for _ = 1, count do
        dissect_dot(r)
    end
    r:add("table.barrier", state:uint() >= 0x80 and 4 or 0)
    if r.range(1, 1):uint() >= 0x80 then
        r:add("table.item", 8)
        while r:remaining_bytes() > 0 do
            dissect_dot(r)
        end
    end
    r:add("table.buffered", r:remaining_bytes())
end

local function dissect_event(r)
    local member, key_bytes, value_bytes = dissect_item_header(r, dissect_version_time)
    local name
    if key_bytes > 0 then
        r:add("event.time", 8)
        r:add("event.version", key_bytes - 8)
        local name_bytes = r:add_uint("event.name_bytes", 1)
        _, name = r:add("event.name", name_bytes)
        r:add("event.payload", value_bytes - 1 - name_bytes)
    end
    dissect_item_trailer(r)
    return member .. (name and "/" .. name:string(ENC_UTF_8) or "")
end

local function dissect_policy(r)
    local _, key_bytes, value_bytes = dissect_item_header(r, dissect_revision)
    local _, key = r:add("item.key", key_bytes)
    r:add("policy.signer", 2)
    local operation = r:add_uint("policy.operation", 1)
    r:add("reserved", 1)
    r:add("policy.from", 4)
    r:add("policy.until", 4)
    r:add("item.text", value_bytes - 12)
    dissect_item_trailer(r)
    return (OPERATIONS[operation] or "?") .. " " .. key:string(ENC_UTF_8)
end

local function dissect_transitive(r)
    r:add("transitive", 8)
    r:add("transitive.word", 8)
    r:add("record.contents", r:remaining_bytes())
end

local RECORDS = {
    [1] = { "ALIVE", dissect_alive },
    [2] = { "LEFT", dissect_left },
    [3] = { "SUSPECT", dissect_accusation },
    [4] = { "DEAD", dissect_accusation },
    [5] = { "REMOVED", dissect_accusation },
    [128] = { "PAD", dissect_pad },
    [129] = { "ZONE_REPORT", dissect_zone_report },
    [130] = { "DIGESTS", dissect_hashes },
    [131] = { "ITEMS", dissect_hashes },
    [132] = { "WANT", dissect_hashes },
    [133] = { "DIFFERS", dissect_differs },
    [134] = { "SUMMARY", dissect_summary },
    [135] = { "HAVE", dissect_have_list },
    [136] = { "WANT_ITEMS", dissect_have_list },
    [138] = { "BUCKETS", dissect_buckets },
    [139] = { "ASK", dissect_ask },
    [140] = { "GRANT", dissect_grant },
    [141] = { "HANDOVER", dissect_handover },
    [142] = { "MESSAGE", dissect_message },
    [143] = { "RANGE", dissect_range },
    [144] = { "RANGE_REQUEST", dissect_position },
    [145] = { "STREAM_ACK", dissect_stream_ack },
    [146] = { "AUDIT", dissect_audit },
    [148] = { "WANT_ACCUSERS", dissect_want_accusers },
    [149] = { "STREAM", dissect_stream },
    [150] = { "RELAY", dissect_relay },
    [151] = { "TABLE_DATA", dissect_table_data },
    [152] = { "TABLE_REPORT", dissect_table_report },
    [192] = { "POLICY", dissect_policy },
    [224] = { "STATE", dissect_state },
    [225] = { "EVENT", dissect_event },
}

-- Handles a record of an unknown type as a node would (WIRE.md, Records).
local function describe_unknown_record(type)
    if type < 128 then
        error("invalid record type")
    end
    return { "TYPE_" .. type, type < 192 and dissect_pad or dissect_transitive, true }
end

-- Returns the record's length and summary, or nothing if its length is invalid.
local function dissect_record(tree, range, frame)
    local item = tree:add(f["record"], range(0, 1))
    if range:len() < 4 or range(2, 2):uint() < 4 or range(2, 2):uint() > range:len() then
        item:add_proto_expert_info(malformed, "The record length is invalid")
        return
    end
    local type, length = range(0, 1):uint(), range(2, 2):uint()
    item:set_len(length)
    local r = new_reader(item, range(0, length), frame)
    r:consume(1)
    local flags = r:consume(1)
    item:add(f["record.flags"], flags):add(f["record.signed"], flags)
    r:add("record.length", 2)
    r.is_signed = flags:uint() == 1
    local name = RECORDS[type] and RECORDS[type][1] or "TYPE_" .. type
    local ok, about = pcall(function()
        local kind = RECORDS[type] or describe_unknown_record(type)
        if kind[3] then
            item:add_proto_expert_info(unknown)
        end
        local info = kind[2](r)
        if r:remaining_bytes() > 0 then
            error("trailing bytes")
        end
        return info
    end)
    if not ok then
        item:add_proto_expert_info(malformed, name .. ": " .. tostring(about):gsub("^.-:%d+: ", ""))
        about = nil
    end
    item:set_text("Record: " .. name .. (about and " " .. about or ""))
    return length, name .. (about and " " .. about or "")
end

-- ---- frames ----

-- Links requests and responses by their addresses and probe number.
local function match_response(tree, pinfo, type, probe)
    local src, dst = tostring(pinfo.src), tostring(pinfo.dst)
    local number = pinfo.number
    if not pinfo.visited and REQUESTS[type] then
        requests[src .. " " .. dst .. " " .. probe] = { number = number, time = pinfo.rel_ts }
    elseif not pinfo.visited and RESPONSES[type] then
        local request = requests[dst .. " " .. src .. " " .. probe]
        if request then
            matches[number] = request
            matches[request.number] = matches[request.number] or { response = number }
        end
    end
    local pair = matches[number]
    if pair and pair.response then
        tree:add(f["response_in"], pair.response):set_generated()
    elseif pair then
        local elapsed = math.max(pinfo.rel_ts - pair.time, 0)
        local seconds = math.floor(elapsed)
        tree:add(f["response_to"], pair.number):set_generated()
        tree:add(f["response_time"], NSTime(seconds, math.floor((elapsed - seconds) * 1e9 + 0.5))):set_generated()
    end
end

-- Dissects the cleartext header and returns the sender's name or ID.
local function dissect_header(r, type)
    r:add("version", 1)
    r:add("type", 1)
    r:add("flags", 1)
    local suite, suite_bytes = r:add("cipher", 1)
    suite:add(f["encrypted"], suite_bytes)
    r:add("cluster", 4)
    local sender, id = r:add_member_id("sender")
    if names[r.frame.cluster .. id:bytes():tohex()] then
        r.tree:add(f["sender.name"], id, sender):set_generated()
    end
    r:add("salt", 8)
    local lane, lane_bytes = r:add("lane", 1)
    lane:add(f["pair"], lane_bytes)
    lane:add(f["plane_b"], lane_bytes)
    local counter = r:consume(7)
    r.tree:add(f["counter"], counter, counter:uint64())
    r:add("key", 2)
    r:add("check", 2)
    r:add("probe", 4)
    r:add("tag", 16)
    return sender
end

-- Dissects the encrypted part of the header.
local function dissect_view_summary(r)
    r:add("authority_revision", 5)
    local unsettled, unsettled_bytes = r:add("unsettled", 3)
    unsettled:add(f["joining"], unsettled_bytes)
    r:add("view_hash", 8)
end

-- Dissects the type-specific body and returns its target member, if any.
local function dissect_body(r, type)
    if type <= 4 then
        local target = r:add_member_id("target")
        r:add_member_id("prober")
        r:add_state_word()
        return target
    elseif type == 11 then
        local target = r:add_member_id("target")
        r:add("old.lane", 1)
        r:add("old.counter", 7)
        return target
    elseif type ~= 5 and type ~= 8 and type ~= 12 then
        r:add("first", 8)
        r:add("last", 8)
        r:add("sync_salt", 8)
        r:add("live", 4)
        if type >= 9 then
            r:add("store", 1)
            r:add("reserved", 1)
        end
        r:add("response_max", type >= 9 and 2 or 4)
    end
end

-- Returns an error message if the header is invalid, or nil.
local function find_header_error(buffer)
    if buffer:len() < HEADER_BYTES then
        return "Truncated header"
    elseif buffer(0, 1):uint() ~= 1 then
        return "Version " .. buffer(0, 1):uint() .. " is not known"
    elseif not FRAMES[buffer(1, 1):uint()] then
        return "Type " .. buffer(1, 1):uint() .. " is not known"
    elseif buffer(2, 1):uint() ~= 0 then
        return "Unknown flags"
    end
end

-- `starling capture --decrypt` zeroes the tag of each packet that it decrypts.
local function is_encrypted(buffer)
    return buffer(3, 1):uint() ~= 0 and buffer(40, 16):bytes():tohex():find("[^0]") ~= nil
end

function starling.dissector(buffer, pinfo, root)
    pinfo.cols.protocol = "Starling"
    local tree = root:add(starling, buffer())
    local reason = find_header_error(buffer)
    if reason then
        tree:add_proto_expert_info(malformed, reason)
        pinfo.cols.info = "Malformed: " .. reason
        return buffer:len()
    end
    local type = buffer(1, 1):uint()
    local r = new_reader(tree, buffer(), { cluster = buffer(4, 4):bytes():tohex() })
    local sender = dissect_header(r, type)
    local info = { FRAMES[type] .. " from " .. sender }
    match_response(tree, pinfo, type, buffer(36, 4):uint())
    if is_encrypted(buffer) then
        r:add("ciphertext", r:remaining_bytes())
        pinfo.cols.info = info[1] .. ", encrypted"
        return buffer:len()
    end
    dissect_view_summary(r)
    local ok, target = pcall(dissect_body, r, type)
    if not ok then
        tree:add_proto_expert_info(malformed, "Truncated body")
    elseif target then
        info[1] = info[1] .. ", target " .. target
    end
    while ok and r:remaining_bytes() > 0 do
        local length, about = dissect_record(tree, r.range(r.at), r.frame)
        r:consume(length or r:remaining_bytes())
        info[#info + 1] = about
    end
    pinfo.cols.info = table.concat(info, ", ")
    return buffer:len()
end

local function is_starling(buffer, pinfo, root)
    if find_header_error(buffer) or buffer(4, 4):uint() == 0 or buffer(24, 8):uint64() == UInt64(0) then
        return false
    end
    starling.dissector(buffer, pinfo, root)
    return true
end

DissectorTable.get("udp.port"):add(UDP_PORT, starling)
starling:register_heuristic("udp", is_starling) -- for nondefault UDP ports and those of additional workers
