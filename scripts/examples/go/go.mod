module examples

go 1.19

require starling.invalid/starling v0.0.0

replace starling.invalid/starling => ../../../ports/bindings/go
