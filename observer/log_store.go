package observer

import (
	"reflect"

	"github.com/hashicorp/raft"
)

// maxWrappers limits the search for the log store, because wrappers can refer to each other.
const maxWrappers = 5

var (
	logStoreType   = reflect.TypeOf((*raft.LogStore)(nil)).Elem()
	inmemStoreType = reflect.TypeOf((*raft.InmemStore)(nil))
)

// logInMemory reports whether r keeps its log in a raft.InmemStore. Raft has no method that returns
// its store, so this reads the type of the unexported field. It is false if that field is missing.
func logInMemory(r *raft.Raft) bool {
	return isInMemory(reflect.ValueOf(r).Elem().FieldByName("logs"), maxWrappers)
}

// isInMemory reports whether store is a raft.InmemStore, or a wrapper such as raft.LogCache whose
// fields have no other kind of log store.
func isInMemory(store reflect.Value, wrappers int) bool {
	if store.Kind() == reflect.Interface {
		store = store.Elem()
	}
	if store.IsValid() && store.Type() == inmemStoreType {
		return !store.IsNil()
	}
	store = reflect.Indirect(store)
	if store.Kind() != reflect.Struct || wrappers == 0 {
		return false
	}
	found := false
	for i := 0; i < store.NumField(); i++ {
		if field := store.Field(i); field.Type().Implements(logStoreType) {
			if !isInMemory(field, wrappers-1) {
				return false
			}
			found = true
		}
	}
	return found
}
