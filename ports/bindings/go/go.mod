module starling.invalid/starling

go 1.19
