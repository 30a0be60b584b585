//go:build go1.24

package observer

import (
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

type wrappedStore struct{ raft.LogStore }

type mirroredStore struct {
	*raft.InmemStore
	disk raft.LogStore
}

func TestNodeWithAnInmemStoreHasItsLogInMemory(t *testing.T) {
	if node := newTestNode(t, "n1", time.Second, time.Second); !logInMemory(node.raft) {
		t.Error("the store was not found")
	}
}

func TestWhichStoresAreInMemory(t *testing.T) {
	memory, disk := raft.NewInmemStore(), &wrappedStore{}
	cache, err := raft.NewLogCache(1, memory)
	if err != nil {
		t.Fatal(err)
	}
	loop := &wrappedStore{}
	loop.LogStore = loop
	for name, each := range map[string]struct {
		store raft.LogStore
		want  bool
	}{
		"plain":                {memory, true},
		"behind a cache":       {cache, true},
		"behind two wrappers":  {wrappedStore{cache}, true},
		"another store":        {disk, false},
		"also on a disk":       {&mirroredStore{memory, disk}, false},
		"a nil pointer":        {(*wrappedStore)(nil), false},
		"wraps itself":         {loop, false},
		"the field is missing": {nil, false},
	} {
		if got := isInMemory(reflect.ValueOf(each.store), maxWrappers); got != each.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
