package manifest

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ShapeError means that the manifests are valid YAML, but that Kubernetes would not accept them.
type ShapeError struct {
	Subject string // the document
	Cause   error  // names a field, and never quotes a value
}

func (e *ShapeError) Error() string {
	return fmt.Sprintf("cannot interpret the manifests. Check them with `kubectl apply --dry-run=server`. In %s, %v", e.Subject, e.Cause)
}

// Decode fills a view of the document in its present state. Its error is a *ShapeError.
func (d *Document) Decode(view any) error {
	if err := Decode(d.Object, view); err != nil {
		return &ShapeError{Subject: d.Title(), Cause: err}
	}
	return nil
}

// Decode fills the value to which view points, by its JSON tags. A field with the tag `manifest:"raw"` gets the object
// from which its struct is filled, and shares memory with it.
//
// It is more tolerant than encoding/json, because a later tool may still replace a placeholder such as ${REPLICAS}: a
// scalar is converted to the type of its field, and is zero if that is not possible. An empty list or object counts as
// absent. Only a wrong shape, such as a text in place of a list, is an error.
func Decode(value, view any) error { return decode(value, reflect.ValueOf(view).Elem(), "") }

// hugeExponent matches a quantity such as 1e-999999999, which Kubernetes' parser would compute digit by digit.
var hugeExponent = regexp.MustCompile(`[eE][-+]?[0-9]{4}`)

func decode(value any, target reflect.Value, path string) error {
	if value == nil {
		return nil
	}
	if target.Kind() == reflect.Interface || target.Type() == reflect.TypeOf(value) {
		target.Set(reflect.ValueOf(value))
		return nil
	}
	if custom, ok := target.Addr().Interface().(json.Unmarshaler); ok { // a quantity, or a port by name or number
		if text, err := json.Marshal(value); err != nil || hugeExponent.Match(text) || custom.UnmarshalJSON(text) != nil {
			target.SetZero()
		}
		return nil
	}
	object, isObject := value.(Object)
	list, isList := value.([]any)
	switch kind := target.Kind(); {
	case IsEmpty(value) && (isObject || isList || !isScalar(target.Type())):
		return nil
	case kind == reflect.Pointer:
		target.Set(reflect.New(target.Type().Elem()))
		return decode(value, target.Elem(), path)
	case kind == reflect.Struct && isObject:
		return decodeStruct(object, target, path)
	case kind == reflect.Map && isObject:
		return decodeMap(object, target, path)
	case kind == reflect.Slice && isList:
		return decodeList(list, target, path)
	case isScalar(target.Type()) && !isObject && !isList:
		decodeScalar(value, target)
		return nil
	}
	return fmt.Errorf("%s is not %s", strings.TrimPrefix(path, "."), shapeOf(target.Kind()))
}

func isScalar(of reflect.Type) bool {
	if of.Kind() == reflect.Pointer {
		return isScalar(of.Elem())
	}
	return of.Kind() != reflect.Struct && of.Kind() != reflect.Map && of.Kind() != reflect.Slice
}

func shapeOf(kind reflect.Kind) string {
	switch kind {
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.Slice:
		return "a list"
	}
	return "a single value"
}

func decodeStruct(object Object, target reflect.Value, path string) error {
	for field, value := range target.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		var err error
		switch {
		case field.Tag.Get("manifest") == "raw":
			value.Set(reflect.ValueOf(object))
		case field.Anonymous && name == "":
			err = decodeStruct(object, value, path)
		case name != "":
			err = decode(object[name], value, path+"."+name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func decodeMap(object Object, target reflect.Value, path string) error {
	target.Set(reflect.MakeMap(target.Type()))
	for _, key := range slices.Sorted(maps.Keys(object)) {
		item := reflect.New(target.Type().Elem()).Elem()
		if err := decode(object[key], item, path+"."+key); err != nil {
			return err
		}
		target.SetMapIndex(reflect.ValueOf(key).Convert(target.Type().Key()), item)
	}
	return nil
}

// decodeList keeps the positions, because patches refer to them. So null becomes a zero item.
func decodeList(list []any, target reflect.Value, path string) error {
	target.Set(reflect.MakeSlice(target.Type(), len(list), len(list)))
	for i, item := range list {
		if err := decode(item, target.Index(i), fmt.Sprintf("%s[%d]", path, i)); err != nil {
			return err
		}
	}
	return nil
}

func decodeScalar(value any, target reflect.Value) {
	switch {
	case target.Kind() == reflect.String:
		target.SetString(fmt.Sprint(value))
	case target.Kind() == reflect.Bool:
		target.SetBool(!IsEmpty(value))
	case target.CanInt():
		target.SetInt(Integer(value))
	}
}

// Integer returns a number, also one that is written as text. It returns 0 for anything else.
func Integer(value any) int64 {
	switch value := value.(type) {
	case float64:
		return int64(value)
	case string:
		if number, err := strconv.ParseInt(value, 10, 64); err == nil {
			return number
		}
	}
	return 0
}
