// SPDX-License-Identifier: BSD-3-Clause

// This program lists the exported API of the package in the current directory, one feature per line.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"log"
)

// unnamed removes the names of parameters, which can change without affecting callers.
func unnamed(tuple *types.Tuple) *types.Tuple {
	vars := make([]*types.Var, tuple.Len())
	for i := range vars {
		vars[i] = types.NewParam(token.NoPos, nil, "", tuple.At(i).Type())
	}
	return types.NewTuple(vars...)
}

func format(t types.Type) string {
	if s, ok := t.(*types.Signature); ok {
		t = types.NewSignatureType(nil, nil, nil, unnamed(s.Params()), unnamed(s.Results()), s.Variadic())
	}
	return types.TypeString(t, (*types.Package).Name)
}

func listType(name string, t types.Type) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		fmt.Println("type", name, "struct")
		for i := 0; i < s.NumFields(); i++ {
			if field := s.Field(i); field.Exported() {
				fmt.Println("field", name+"."+field.Name(), format(field.Type()))
			}
		}
	} else {
		fmt.Println("type", name, format(t.Underlying()))
	}
	for prefix, receiver := range map[string]types.Type{"": t, "*": types.NewPointer(t)} {
		methods := types.NewMethodSet(receiver)
		for i := 0; i < methods.Len(); i++ {
			if method := methods.At(i).Obj(); method.Exported() {
				fmt.Println("method", prefix+name+"."+method.Name(), format(method.Type()))
			}
		}
	}
}

func main() {
	pkg, err := importer.ForCompiler(token.NewFileSet(), "source", nil).Import(".")
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := pkg.Scope().Lookup(name).(type) {
		case *types.TypeName:
			listType(name, object.Type())
		case *types.Const:
			fmt.Println("const", name, format(object.Type()), "=", object.Val())
		case *types.Var:
			fmt.Println("var", name, format(object.Type()))
		case *types.Func:
			fmt.Println("func", name, format(object.Type()))
		}
	}
}
