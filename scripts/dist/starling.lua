-- SPDX-License-Identifier: BSD-3-Clause
-- Shows Starling's frames in Wireshark and tshark (4.0 and later): lib/wire/WIRE.md describes them.
--   tshark -X lua_script:scripts/dist/starling.lua -r FILE      or copy it to ~/.local/lib/wireshark/plugins/
-- Sealed frames can be read if `starling capture --decrypt` has opened them.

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
}
local SUITES = {
    [1] = "AES-128-GCM",
    [2] = "AES-256-GCM",
    [3] = "ChaCha20-Poly1305",
}
local STATUSES = { [0] = "alive", [1] = "suspect", [2] = "dead", [3] = "left" }
local STORES = { [1] = "soft state", [2] = "events", [3] = "hard facts" }
local FORMS = { [0] = "sums", [1] = "items", [2] = "wanted" }
local OPERATIONS = { [0] = "set", [1] = "revoke", [2] = "allow" }
local ANSWERS = { [2] = true, [3] = true, [7] = true, [10] = true }
local QUESTIONS = { [1] = true, [4] = true, [6] = true, [9] = true }

local f = {}
local function field(name, kind, title, ...)
    f[name] = ProtoField[kind]("starling." .. name, title, ...)
end

field("version", "uint8", "Version")
field("type", "uint8", "Type", base.DEC, FRAMES)
field("flags", "uint8", "Flags", base.HEX)
field("suite", "uint8", "Suite", base.DEC, SUITES)
field("sealed", "bool", "Sealed", 8, nil, 0xff)
field("cluster", "uint32", "Cluster", base.HEX)
field("sender", "uint64", "Sender", base.HEX)
field("sender.name", "string", "Sender's name")
field("salt", "uint64", "Boot salt", base.HEX)
field("key", "uint16", "Key", base.HEX)
field("check", "uint16", "Check", base.HEX)
field("lane", "uint8", "Lane", base.DEC, nil, 0x7f)
field("pair", "bool", "For one member", 8, nil, 0x80)
field("counter", "uint64", "Counter")
field("probe", "uint32", "Probe or session", base.HEX)
field("unsettled", "uint24", "Unsettled changes", base.DEC, nil, 0x7fffff)
field("joining", "bool", "Joining", 24, nil, 0x800000)
field("view_hash", "uint64", "View hash", base.HEX)
field("authority_revision", "uint64", "Authority revision")
field("tag", "bytes", "Tag")
field("encrypted", "bytes", "Encrypted")
field("answer_in", "framenum", "Answered in", base.NONE, frametype.RESPONSE)
field("answer_to", "framenum", "Answer to", base.NONE, frametype.REQUEST)
field("answer_time", "relative_time", "Time since the question")
-- bodies
field("target", "uint64", "Target", base.HEX)
field("prober", "uint64", "Prober", base.HEX)
field("old.lane", "uint8", "Lane of the refused frame")
field("old.counter", "uint64", "Greatest counter accepted")
field("first", "uint64", "First id", base.HEX)
field("last", "uint64", "Last id", base.HEX)
field("sync_salt", "uint64", "Salt", base.HEX)
field("live", "uint32", "Live members or items")
field("answer_max", "uint32", "Longest answer")
field("store", "uint8", "Kind of store", base.DEC, STORES)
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
field("member.name_bytes", "uint8", "Length of the name")
field("member.zone_bytes", "uint8", "Length of the zone")
field("member.fields_bytes", "uint8", "Length of the fields")
field("member.key", "bytes", "Public key")
field("member.certificate", "bytes", "Certificate")
field("accuser", "uint64", "Accuser", base.HEX)
field("zone", "uint64", "Zone", base.HEX)
field("item", "uint64", "Item", base.HEX)
field("item.version", "absolute_time", "Version", base.UTC)
field("item.deleted", "bool", "Deleted")
field("item.member", "uint64", "Member", base.HEX)
field("item.hops", "uint8", "Nodes passed")
field("item.form", "uint8", "Form", base.HEX)
field("item.left", "uint32", "Time to live (ms)")
field("item.ttl", "uint32", "Whole time to live (ms)")
field("item.key", "string", "Key")
field("item.value", "bytes", "Value")
field("item.text", "string", "Value as text")
field("item.number", "int64", "Value")
field("event.time", "uint64", "Lamport time")
field("event.version", "bytes", "End of the version")
field("event.name_bytes", "uint8", "Length of the name")
field("event.name", "string", "Event")
field("event.payload", "bytes", "Payload")
field("message.receiver", "uint64", "Receiver", base.HEX)
field("message.generation", "uint64", "Receiver's generation")
field("message.flags", "uint16", "Message flags", base.HEX)
field("message.topic_bytes", "uint8", "Topic length")
field("message.topic", "string", "Topic")
field("message.payload", "bytes", "Payload")
field("fact.revision", "uint64", "Revision")
field("fact.signer", "uint16", "Signer", base.HEX)
field("fact.operation", "uint8", "Operation", base.DEC, OPERATIONS)
field("fact.from", "uint32", "In force from (s)")
field("fact.until", "uint32", "In force until (s)")
field("parcel", "uint64", "Parcel", base.HEX)
field("parcel.word", "uint64", "Word", base.HEX)
field("summary.changes", "uint24", "Changes in the last second")
field("summary.hash", "uint64", "Sum of hashes", base.HEX)
field("have", "uint32", "Item (upper half)", base.HEX)
field("have.time", "uint16", "Time of its version (65 ms)")
field("lease.receiver", "uint64", "Receiver", base.HEX)
field("lease.life", "uint64", "Candidate's life", base.HEX)
field("lease.number", "uint32", "Number of the ASK")
field("lease.version", "uint16", "Version of the list of witnesses")
field("lease.promise", "uint16", "Promise (ms)")
field("lease.witnesses", "uint64", "Hash of the witnesses", base.HEX)
field("lease.groups", "bytes", "Groups, a bit each")
field("lease.group", "uint32", "Hash of the group's name", base.HEX)
field("lease.address", "ipv4", "Its IPv4 address")
field("lease.address6", "uint32", "Hash of its IPv6 address", base.HEX)
field("lease.holder", "uint64", "Holder", base.HEX)
field("lease.left", "uint16", "Free in (ms)")
field("lease.step", "uint32", "Step", base.DEC, { "INVITE", "REQUEST", "YOURS", "FREE", "OFFER" })
field("bucket", "uint32", "Bucket")
field("bucket.depth", "uint8", "Depth")
field("bucket.bits", "uint8", "Bits of its parts")
field("bucket.live", "uint16", "Live members")
field("bucket.hash", "uint32", "Hash", base.HEX)
field("bucket.differs", "bytes", "Parts that differ")
field("bucket.skipped", "uint16", "Buckets left out")
field("bucket.form", "uint8", "Form", base.DEC, FORMS, 0xc0)
field("bucket.count", "uint8", "Count", base.DEC, nil, 0x3f)
field("bucket.mark", "uint16", "Mark", base.HEX)
field("bucket.word", "uint64", "Word", base.HEX)
field("bucket.content", "uint16", "Content mark", base.HEX)
field("samples.key", "uint32", "Key (upper half)", base.HEX)
field("samples.extreme", "uint8", "Extreme samples")
field("samples.asked", "uint8", "Asked for (s)")
field("samples.name_bytes", "uint8", "Length of the key's name")
field("samples.outline_bytes", "uint8", "Length of the outline")
field("samples.name", "string", "Key")
field("samples.outline", "bytes", "Outline")
field("sample", "uint32", "Member (upper half)", base.HEX)
field("sample.age", "uint8", "Age (32 ms)")
field("sample.value_bytes", "uint8", "Length of the value")
field("sample.value", "int64", "Value")

local fields = {}
for _, one in pairs(f) do
    fields[#fields + 1] = one
end
starling.fields = fields

local malformed = ProtoExpert.new("starling.malformed", "Malformed", expert.group.MALFORMED, expert.severity.ERROR)
local unknown = ProtoExpert.new("starling.unknown", "Type of a later version", expert.group.UNDECODED, expert.severity.NOTE)
starling.experts = { malformed, unknown }

-- What earlier frames of the file say.
local names     -- of members, from their claims, by cluster and id
local questions -- that wait for an answer: frame number and time, by hosts and probe number
local pairs_of  -- frame number -> what it answers, or the frame that answers it

function starling.init()
    names, questions, pairs_of = {}, {}, {}
end

-- ---- reading ----

-- Takes a range of bytes from its beginning to its end, and adds what it takes to a tree.
local Reader = {}
Reader.__index = Reader

local function read(tree, range, frame)
    return setmetatable({ tree = tree, range = range, at = 0, frame = frame }, Reader)
end

function Reader:left()
    return self.range:len() - self.at
end

function Reader:take(bytes)
    if bytes < 0 or bytes > self:left() then
        error("its contents are longer than it")
    end
    local taken = self.range(self.at, bytes)
    self.at = self.at + bytes
    return taken
end

-- Returns the tree's new item and the bytes; nothing if there are none.
function Reader:add(name, bytes, ...)
    if bytes ~= 0 then
        local taken = self:take(bytes)
        return self.tree:add(f[name], taken, ...), taken
    end
end

function Reader:uint(name, bytes)
    local _, taken = self:add(name, bytes)
    return taken:uint()
end

function Reader:each(name, bytes)
    while self:left() > 0 do
        self:add(name, bytes)
    end
end

-- An id of a member, with the member's name if a claim has said it.
function Reader:id(name)
    local item, taken = self:add(name, 8)
    local known = names[self.frame.cluster .. taken:bytes():tohex()]
    if known then
        item:append_text(" (" .. known .. ")")
    end
    return known or "0x" .. taken:bytes():tohex():lower(), taken
end

-- A member's word.
function Reader:word()
    local word = self:take(8)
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

-- A number in two's complement, of up to 8 bytes.
local function number(bytes)
    if bytes:len() == 0 then
        return Int64(0)
    end
    local sign = bytes(0, 1):uint() >= 128 and "f" or "0"
    return Int64.fromhex(sign:rep(16 - 2 * bytes:len()) .. bytes:bytes():tohex())
end

function Reader:number(name, bytes)
    if bytes == 0 then
        self.tree:add(f[name], Int64(0)):set_generated()
        return
    end
    local taken = self:take(bytes)
    self.tree:add(f[name], taken, number(taken))
end

-- ---- records; each function returns what the list of packets says of the record ----

local function sign(r)
    if r.is_signed then
        r:add("signature", SIGNATURE_BYTES)
    end
end

local function alive(r)
    local id, id_bytes = r:id("member")
    r:word()
    local v4, v6 = r:uint("member.ipv4_port", 2), r:uint("member.ipv6_port", 2)
    local name_bytes, zone_bytes = r:uint("member.name_bytes", 1), r:uint("member.zone_bytes", 1)
    local fields_bytes = r:uint("member.fields_bytes", 1)
    r:add("reserved", 1)
    r:add("member.ipv4", v4 ~= 0 and 4 or 0)
    r:add("member.ipv6", v6 ~= 0 and 16 or 0)
    local _, name = r:add("member.name", name_bytes)
    r:add("member.zone", zone_bytes)
    r:add("member.fields", fields_bytes)
    if r.is_signed then
        r:add("member.key", 32)
        r:add("member.certificate", r:left() - SIGNATURE_BYTES)
    end
    sign(r)
    names[r.frame.cluster .. id_bytes:bytes():tohex()] = name:string(ENC_UTF_8)
    return name and name:string(ENC_UTF_8) or id
end

local function left(r)
    local id = r:id("member")
    r:word()
    sign(r)
    return id
end

local function accusation(r)
    local id = r:id("member")
    r:word()
    local accuser = r:id("accuser")
    sign(r)
    return id .. " by " .. accuser
end

local function pad(r)
    r:add("record.contents", r:left())
end

local function zone_report(r)
    r:add("zone", 8)
end

local function bucket(r)
    r:add("bucket.depth", 1)
    local bits = r:uint("bucket.bits", 1)
    r:add("bucket.live", 2)
    r:add("bucket", 4)
    return nil, bits
end

local function hashes(r)
    bucket(r)
    r:each("bucket.hash", 4)
end

local function differs(r)
    local _, bits = bucket(r)
    r:add("bucket.differs", 2 ^ bits / 8)
end

local function summary(r)
    local store = r:uint("store", 1)
    r:add("summary.changes", 3)
    r:add("summary.hash", 8)
    return STORES[store]
end

local function haves(r)
    local store = r:uint("store", 1)
    r:add("reserved", 3)
    while r:left() > 0 do
        r:add("have", 4)
        r:add("have.time", 2)
    end
    return STORES[store]
end

local function samples(r)
    r:add("samples.key", 4)
    r:add("samples.extreme", 1)
    r:add("samples.asked", 1)
    local name_bytes, outline_bytes = r:uint("samples.name_bytes", 1), r:uint("samples.outline_bytes", 1)
    local _, name = r:add("samples.name", name_bytes)
    r:add("samples.outline", outline_bytes)
    while r:left() > 0 do
        r:add("sample", 4)
        r:add("sample.age", 1)
        local bytes = r:uint("sample.value_bytes", 1)
        if bytes ~= 255 then
            r:number("sample.value", bytes)
        end
    end
    return name and name:string(ENC_UTF_8)
end

local function buckets(r)
    r:add("bucket.depth", 1)
    r:add("reserved", 3)
    r:add("bucket", 4)
    while r:left() > 0 do
        r:add("bucket.skipped", 2)
        local head = r:take(1)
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

local function lease_head(r)
    r:add("lease.life", 8)
    r:add("lease.number", 4)
    r:add("lease.version", 2)
end

local function group_ids(r)
    while r:left() > 0 do
        r:add("lease.group", 4)
        r:add("lease.address", 4)
        r:add("lease.address6", 4)
    end
end

local function ask(r)
    r:id("lease.receiver")
    lease_head(r)
    r:add("lease.promise", 2)
    r:add("lease.witnesses", 8)
    r:add("lease.groups", 12)
    r:take(4)
    group_ids(r)
end

local function grant(r)
    lease_head(r)
    r:add("lease.groups", 12)
    while r:left() > 0 do
        r:id("lease.holder")
        r:add("lease.left", 2)
        r:add("lease.groups", 12)
    end
end

local function handover(r)
    r:id("lease.receiver")
    r:add("lease.step", 4)
    group_ids(r)
end

local function message(r)
    r:id("message.receiver")
    r:add("message.generation", 5)
    r:add("message.flags", 2)
    r:add("message.topic", r:uint("message.topic_bytes", 1))
    r:add("message.payload", r:left())
end

-- What items of state, events and facts begin with. Returns the lengths of key and value, and more of the form.
local function item(r, version)
    r:add("item", 8)
    local word = r:take(8)
    version(r, word)
    r.tree:add(f["item.deleted"], word(7, 1), word(7, 1):uint() % 4 ~= 0)
    local member = r:id("item.member")
    r:add("item.hops", 1)
    local form = r:uint("item.form", 1)
    r:add("item.left", form % 128 >= 64 and 4 or 0)
    local key_bytes = form % 64
    local tail_bytes = r.is_signed and 4 + SIGNATURE_BYTES or 0
    return member, key_bytes, r:left() - key_bytes - tail_bytes, form >= 128
end

local function item_end(r)
    r:add("item.ttl", r.is_signed and 4 or 0)
    sign(r)
end

local function microseconds(r, word)
    local million, version = UInt64(1000000), word:uint64():rshift(2)
    local time = NSTime((version / million):tonumber(), (version % million):tonumber() * 1000)
    r.tree:add(f["item.version"], word, time)
end

local function revision(r, word)
    r.tree:add(f["fact.revision"], word(0, 6), word:uint64():rshift(18))
end

local function state(r)
    local member, key_bytes, value_bytes, is_number = item(r, microseconds)
    local _, key = r:add("item.key", key_bytes)
    if is_number then
        r:number("item.number", value_bytes)
    else
        local _, value = r:add("item.value", value_bytes)
        if value then
            r.tree:add(f["item.text"], value):set_generated()
        end
    end
    item_end(r)
    return member .. (key and "/" .. key:string(ENC_UTF_8) or "")
end

local function event(r)
    local member, key_bytes, value_bytes = item(r, microseconds)
    local name
    if key_bytes > 0 then
        r:add("event.time", 8)
        r:add("event.version", key_bytes - 8)
        local name_bytes = r:uint("event.name_bytes", 1)
        _, name = r:add("event.name", name_bytes)
        r:add("event.payload", value_bytes - 1 - name_bytes)
    end
    item_end(r)
    return member .. (name and "/" .. name:string(ENC_UTF_8) or "")
end

local function fact(r)
    local _, key_bytes, value_bytes = item(r, revision)
    local _, key = r:add("item.key", key_bytes)
    r:add("fact.signer", 2)
    local operation = r:uint("fact.operation", 1)
    r:add("reserved", 1)
    r:add("fact.from", 4)
    r:add("fact.until", 4)
    r:add("item.text", value_bytes - 12)
    item_end(r)
    return (OPERATIONS[operation] or "?") .. " " .. key:string(ENC_UTF_8)
end

local function parcel(r)
    r:add("parcel", 8)
    r:add("parcel.word", 8)
    r:add("record.contents", r:left())
end

local RECORDS = {
    [1] = { "ALIVE", alive },
    [2] = { "LEFT", left },
    [3] = { "SUSPECT", accusation },
    [4] = { "DEAD", accusation },
    [5] = { "REMOVED", accusation },
    [128] = { "PAD", pad },
    [129] = { "ZONE_REPORT", zone_report },
    [130] = { "DIGESTS", hashes },
    [131] = { "ITEMS", hashes },
    [132] = { "WANT", hashes },
    [133] = { "DIFFERS", differs },
    [134] = { "SUMMARY", summary },
    [135] = { "HAVE", haves },
    [136] = { "WANT_ITEMS", haves },
    [137] = { "SAMPLES", samples },
    [138] = { "BUCKETS", buckets },
    [139] = { "ASK", ask },
    [140] = { "GRANT", grant },
    [141] = { "HANDOVER", handover },
    [142] = { "MESSAGE", message },
    [192] = { "FACT", fact },
    [224] = { "STATE", state },
    [225] = { "EVENT", event },
}

-- Handles a record of an unknown type as a node would (WIRE.md, Records).
local function later(type)
    if type < 128 then
        error("no record has this type")
    end
    return { "TYPE_" .. type, type < 192 and pad or parcel, true }
end

-- Returns the record's length, and its name with what it is about; nothing if no other can follow.
local function record(tree, range, frame)
    local item = tree:add(f["record"], range(0, 1))
    if range:len() < 4 or range(2, 2):uint() < 4 or range(2, 2):uint() > range:len() then
        item:add_proto_expert_info(malformed, "The record does not end within the frame")
        return
    end
    local type, length = range(0, 1):uint(), range(2, 2):uint()
    item:set_len(length)
    local r = read(item, range(0, length), frame)
    r:take(1)
    local flags = r:take(1)
    item:add(f["record.flags"], flags):add(f["record.signed"], flags)
    r:add("record.length", 2)
    r.is_signed = flags:uint() == 1
    local name = RECORDS[type] and RECORDS[type][1] or "TYPE_" .. type
    local good, about = pcall(function()
        local kind = RECORDS[type] or later(type)
        if kind[3] then
            item:add_proto_expert_info(unknown)
        end
        local said = kind[2](r)
        if r:left() > 0 then
            error("it is longer than its contents")
        end
        return said
    end)
    if not good then
        item:add_proto_expert_info(malformed, name .. ": " .. tostring(about):gsub("^.-:%d+: ", ""))
        about = nil
    end
    item:set_text("Record: " .. name .. (about and " " .. about or ""))
    return length, name .. (about and " " .. about or "")
end

-- ---- frames ----

-- An answer comes from the host that was asked, with the question's number.
local function match(tree, pinfo, type, probe)
    local here, there = tostring(pinfo.src), tostring(pinfo.dst)
    local number = pinfo.number
    if not pinfo.visited and QUESTIONS[type] then
        questions[here .. " " .. there .. " " .. probe] = { number = number, time = pinfo.rel_ts }
    elseif not pinfo.visited and ANSWERS[type] then
        local question = questions[there .. " " .. here .. " " .. probe]
        if question then
            pairs_of[number] = question
            pairs_of[question.number] = pairs_of[question.number] or { answer = number }
        end
    end
    local pair = pairs_of[number]
    if pair and pair.answer then
        tree:add(f["answer_in"], pair.answer):set_generated()
    elseif pair then
        local passed = math.max(pinfo.rel_ts - pair.time, 0)
        local seconds = math.floor(passed)
        tree:add(f["answer_to"], pair.number):set_generated()
        tree:add(f["answer_time"], NSTime(seconds, math.floor((passed - seconds) * 1e9 + 0.5))):set_generated()
    end
end

-- Returns the frame's sender.
local function header(r, type)
    r:add("version", 1)
    r:add("type", 1)
    r:add("flags", 1)
    local suite, suite_bytes = r:add("suite", 1)
    suite:add(f["sealed"], suite_bytes)
    r:add("cluster", 4)
    local sender, id = r:id("sender")
    if names[r.frame.cluster .. id:bytes():tohex()] then
        r.tree:add(f["sender.name"], id, sender):set_generated()
    end
    r:add("salt", 8)
    local lane, lane_bytes = r:add("lane", 1)
    lane:add(f["pair"], lane_bytes)
    local counter = r:take(7)
    r.tree:add(f["counter"], counter, counter:uint64())
    r:add("key", 2)
    r:add("check", 2)
    r:add("probe", 4)
    r:add("tag", 16)
    return sender
end

-- The part of the header that a sealed frame encrypts.
local function view_summary(r)
    r:add("authority_revision", 5)
    local unsettled, unsettled_bytes = r:add("unsettled", 3)
    unsettled:add(f["joining"], unsettled_bytes)
    r:add("view_hash", 8)
end

-- Returns who is probed, if somebody is.
local function body(r, type)
    if type <= 4 then
        local target = r:id("target")
        r:id("prober")
        r:word()
        return target
    elseif type == 11 then
        local target = r:id("target")
        r:add("old.lane", 1)
        r:add("old.counter", 7)
        return target
    elseif type ~= 5 and type ~= 8 then
        r:add("first", 8)
        r:add("last", 8)
        r:add("sync_salt", 8)
        r:add("live", 4)
        if type >= 9 then
            r:add("store", 1)
            r:add("reserved", 1)
        end
        r:add("answer_max", type >= 9 and 2 or 4)
    end
end

-- Why it is no frame of this version; nil: it may be one.
local function refusal(buffer)
    if buffer:len() < HEADER_BYTES then
        return "It is shorter than a header"
    elseif buffer(0, 1):uint() ~= 1 then
        return "Version " .. buffer(0, 1):uint() .. " is not known"
    elseif not FRAMES[buffer(1, 1):uint()] then
        return "Type " .. buffer(1, 1):uint() .. " is not known"
    elseif buffer(2, 1):uint() ~= 0 then
        return "These flags are not known"
    end
end

-- `starling capture --decrypt` leaves no tag in a frame that it has opened.
local function is_closed(buffer)
    return buffer(3, 1):uint() ~= 0 and buffer(40, 16):bytes():tohex():find("[^0]") ~= nil
end

function starling.dissector(buffer, pinfo, root)
    pinfo.cols.protocol = "Starling"
    local tree = root:add(starling, buffer())
    local why = refusal(buffer)
    if why then
        tree:add_proto_expert_info(malformed, why)
        pinfo.cols.info = "Malformed: " .. why
        return buffer:len()
    end
    local type = buffer(1, 1):uint()
    local r = read(tree, buffer(), { cluster = buffer(4, 4):bytes():tohex() })
    local sender = header(r, type)
    local said = { FRAMES[type] .. " from " .. sender }
    match(tree, pinfo, type, buffer(36, 4):uint())
    if is_closed(buffer) then
        r:add("encrypted", r:left())
        pinfo.cols.info = said[1] .. ", sealed"
        return buffer:len()
    end
    view_summary(r)
    local good, target = pcall(body, r, type)
    if not good then
        tree:add_proto_expert_info(malformed, "The frame is shorter than its type demands")
    elseif target then
        said[1] = said[1] .. ", target " .. target
    end
    while good and r:left() > 0 do
        local length, about = record(tree, r.range(r.at), r.frame)
        r:take(length or r:left())
        said[#said + 1] = about
    end
    pinfo.cols.info = table.concat(said, ", ")
    return buffer:len()
end

local function is_starling(buffer, pinfo, root)
    if refusal(buffer) or buffer(4, 4):uint() == 0 or buffer(24, 8):uint64() == UInt64(0) then
        return false
    end
    starling.dissector(buffer, pinfo, root)
    return true
end

DissectorTable.get("udp.port"):add(UDP_PORT, starling)
starling:register_heuristic("udp", is_starling) -- other ports, and those of further workers
