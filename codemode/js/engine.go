package js

import (
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/libquickjs"
)

// This file binds QuickJS, which modernc.org/libquickjs has translated from C to Go. It is the only file that touches
// the engine's memory. The maintained wrapper, modernc.org/quickjs, is not enough: it reports neither promises that were
// rejected and that nothing handles, nor an allocation that failed if the program catches the error.

type value = lib.TJSValue

var undefined = value{Ftag: lib.EJS_TAG_UNDEFINED}

//go:embed prelude.js
var prelude string

// maxStack bounds how many JavaScript functions may call each other. A deeper recursion is an error that a program can
// catch.
const maxStack = 1200

// An engine runs the JavaScript of one program. All methods but interrupt belong to one goroutine.
type engine struct {
	tls         *libc.TLS
	rt, ctx     uintptr // the engine's own runtime and context
	id          uintptr
	prelude     value                       // the object that prelude.js returns
	host        func(what, a, b string) int // what prelude.js calls
	outOfMemory func()
	interrupted atomic.Bool
	describing  bool // an exception is being turned into an error
}

// engines finds an engine by its id, because the engine's memory must not hold Go pointers.
var (
	engines    sync.Map
	lastEngine atomic.Uint64
)

func engineOf(id uintptr) *engine {
	e, _ := engines.Load(id)
	return e.(*engine)
}

// newEngine starts an engine whose program finds the tools with these names.
func newEngine(tools string, memory int64, output int, host func(what, a, b string) int, outOfMemory func()) (*engine, error) {
	e := &engine{tls: libc.NewTLS(), id: uintptr(lastEngine.Add(1)), prelude: undefined, host: host, outOfMemory: outOfMemory}
	engines.Store(e.id, e)
	if e.rt = lib.XJS_NewRuntime(e.tls); e.rt != 0 {
		e.ctx = lib.XJS_NewContext(e.tls, e.rt)
	}
	if e.ctx == 0 {
		e.close()
		return nil, errors.New("js: there is no memory for the engine")
	}
	lib.XJS_SetRuntimeOpaque(e.tls, e.rt, e.id)
	lib.XJS_SetInterruptHandler(e.tls, e.rt, funcPointer(onInterrupt), e.id)
	lib.XJS_SetHostPromiseRejectionTracker(e.tls, e.rt, funcPointer(onRejection), e.id)
	lib.XJS_SetMaxStackSize(e.tls, e.rt, maxStack)
	e.hookAllocations()

	f, err := e.eval(prelude, "<prelude>")
	if err == nil {
		name, free := e.bytes("host")
		defer free()
		host := lib.XJS_NewCFunction2(e.tls, e.ctx, funcPointer(onHost), name, 3, lib.EJS_CFUNC_generic, 0)
		e.prelude, err = e.apply(f, host, e.parse(tools), e.newValue(output))
	}
	if err != nil {
		e.close()
		return nil, fmt.Errorf("js: prelude.js: %w", err)
	}
	lib.XJS_SetMemoryLimit(e.tls, e.rt, libc.Tsize_t(memory))
	return e, nil
}

// close frees the engine's memory.
func (e *engine) close() {
	if e.ctx != 0 {
		e.free(e.prelude)
		lib.XJS_FreeContext(e.tls, e.ctx)
	}
	if e.rt != 0 {
		lib.XJS_FreeRuntime(e.tls, e.rt)
	}
	e.forget()
	e.tls.Close()
}

// forget leaves an engine whose memory cannot be trusted, without freeing it.
func (e *engine) forget() { engines.Delete(e.id) }

// interrupt stops the JavaScript at the engine's next check, without running any catch or finally of it. The engine
// checks once in 10,000 loops or calls. interrupt may be called from any goroutine.
func (e *engine) interrupt() { e.interrupted.Store(true) }

// forbidEval makes eval and Function fail from now on.
func (e *engine) forbidEval() { deref[lib.TJSContext](e.ctx).Feval_internal = 0 }

// eval evaluates a script.
func (e *engine) eval(source, file string) (value, error) {
	text, free := e.bytes(source)
	defer free()
	name, freeName := e.bytes(file)
	defer freeName()
	return e.result(lib.XJS_Eval(e.tls, e.ctx, text, libc.Tsize_t(len(source)), name, lib.MJS_EVAL_TYPE_GLOBAL|lib.MJS_EVAL_FLAG_STRICT))
}

// parses says whether a script has no syntax error.
func (e *engine) parses(source string) error {
	text, free := e.bytes(source)
	defer free()
	name, freeName := e.bytes(file) // the error quotes it
	defer freeName()
	f, err := e.result(lib.XJS_Eval(e.tls, e.ctx, text, libc.Tsize_t(len(source)), name, lib.MJS_EVAL_TYPE_GLOBAL|lib.MJS_EVAL_FLAG_COMPILE_ONLY))
	e.free(f)
	return err
}

// call calls a function of the prelude, and returns its result as text.
func (e *engine) call(name string, args ...any) string {
	text, free := e.bytes(name)
	defer free()
	f := lib.XJS_GetPropertyStr(e.tls, e.ctx, e.prelude, text)
	values := make([]value, len(args))
	for i, a := range args {
		values[i] = e.newValue(a)
	}
	r, err := e.apply(f, values...)
	if err != nil {
		return ""
	}
	defer e.free(r)
	return e.text(r)
}

// apply calls a function. It frees the function and the arguments.
func (e *engine) apply(f value, args ...value) (value, error) {
	size := int(unsafe.Sizeof(value{})) * max(len(args), 1)
	p := e.tls.Alloc(size)
	defer e.tls.Free(size)
	copy(unsafe.Slice(deref[value](p), len(args)), args)
	r := lib.XJS_Call(e.tls, e.ctx, f, undefined, int32(len(args)), p)
	for _, v := range append(args, f) {
		e.free(v)
	}
	return e.result(r)
}

// result turns an exception into an error.
func (e *engine) result(v value) (value, error) {
	if int32(v.Ftag) != lib.EJS_TAG_EXCEPTION {
		return v, nil
	}
	thrown := lib.XJS_GetException(e.tls, e.ctx)
	if int32(e.prelude.Ftag) == lib.EJS_TAG_UNDEFINED {
		defer e.free(thrown)
		return undefined, errors.New(e.text(thrown))
	}
	if e.describing { // on a full stack, each attempt to describe the exception throws another one
		e.free(thrown)
		return undefined, errors.New("the exception cannot be described")
	}
	e.describing = true
	defer func() { e.describing = false }()
	return undefined, errors.New(e.call("describe", thrown))
}

// runJob runs one job, such as the continuation of an await. It returns false if there is none.
func (e *engine) runJob() bool { return lib.XJS_ExecutePendingJob(e.tls, e.rt, 0) != 0 }

func (e *engine) free(v value) { lib.XFreeValue(e.tls, e.ctx, v) }

func (e *engine) newValue(v any) value {
	switch v := v.(type) {
	case value:
		return v
	case int:
		return lib.XNewInt32(e.tls, e.ctx, int32(v))
	case bool:
		b := value{Ftag: lib.EJS_TAG_BOOL}
		if v {
			*(*int32)(unsafe.Pointer(&b)) = 1
		}
		return b
	}
	s := v.(string)
	text, free := e.bytes(s)
	defer free()
	return lib.XJS_NewStringLen(e.tls, e.ctx, text, libc.Tsize_t(len(s)))
}

func (e *engine) parse(json string) value {
	text, free := e.bytes(json)
	defer free()
	return lib.XJS_ParseJSON(e.tls, e.ctx, text, libc.Tsize_t(len(json)), text)
}

// text returns a value as a string. Halves of surrogate pairs become U+FFFD.
func (e *engine) text(v value) string {
	size := int(unsafe.Sizeof(libc.Tsize_t(0)))
	n := e.tls.Alloc(size)
	defer e.tls.Free(size)
	p := lib.XJS_ToCStringLen2(e.tls, e.ctx, n, v, 0)
	if p == 0 {
		e.free(lib.XJS_GetException(e.tls, e.ctx))
		return ""
	}
	defer lib.XJS_FreeCString(e.tls, e.ctx, p)
	return strings.ToValidUTF8(string(unsafe.Slice(deref[byte](p), *deref[libc.Tsize_t](n))), "\uFFFD")
}

// bytes copies a string to the engine's memory, with a zero behind it.
func (e *engine) bytes(s string) (p uintptr, free func()) {
	if p = libc.Xmalloc(e.tls, libc.Tsize_t(len(s)+1)); p == 0 {
		panic("js: the process has no more memory")
	}
	b := unsafe.Slice(deref[byte](p), len(s)+1)
	b[copy(b, s)] = 0
	return p, func() { libc.Xfree(e.tls, p) }
}

// deref returns the engine's memory at p. The garbage collector neither knows nor moves it.
func deref[T any](p uintptr) *T { return *(**T)(unsafe.Pointer(&p)) }

// funcPointer returns a Go function as the engine calls it. Only functions without a closure have a fixed address.
func funcPointer(f any) uintptr { return (*[2]uintptr)(unsafe.Pointer(&f))[1] }

func onInterrupt(_ *libc.TLS, _, id uintptr) int32 {
	if engineOf(id).interrupted.Load() {
		return 1
	}
	return 0
}

func onRejection(_ *libc.TLS, _ uintptr, promise, reason value, handled int32, id uintptr) {
	e := engineOf(id)
	dup := func(v value) value { return lib.XDupValue(e.tls, e.ctx, v) }
	e.call("reject", dup(promise), dup(reason), handled != 0)
}

func onHost(tls *libc.TLS, ctx uintptr, _ value, argc int32, argv uintptr) value {
	e := engineOf(lib.XJS_GetRuntimeOpaque(tls, lib.XJS_GetRuntime(tls, ctx)))
	args := unsafe.Slice(deref[value](argv), 3) // the engine fills up what is missing with undefined
	return e.newValue(e.host(e.text(args[0]), e.text(args[1]), e.text(args[2])))
}

// The engine's own functions that allocate memory and count it.
var (
	alloc, realloc uintptr
	saveAllocators sync.Once
)

// hookAllocations has outOfMemory called when an allocation fails. The engine itself throws an error that a program can
// catch, and is not reliable after it.
func (e *engine) hookAllocations() {
	m := &deref[lib.TJSRuntime](e.rt).Fmalloc_ctx
	m.Fmalloc_state.Fopaque = e.id
	saveAllocators.Do(func() { alloc, realloc = m.Fmf.Fjs_malloc, m.Fmf.Fjs_realloc })
	m.Fmf.Fjs_malloc, m.Fmf.Fjs_realloc = funcPointer(onAlloc), funcPointer(onRealloc)
}

func onAlloc(tls *libc.TLS, state uintptr, size libc.Tsize_t) uintptr {
	f := *(*func(*libc.TLS, uintptr, libc.Tsize_t) uintptr)(unsafe.Pointer(&struct{ uintptr }{alloc}))
	p := f(tls, state, size)
	if p == 0 {
		engineOf(deref[lib.TJSMallocState](state).Fopaque).outOfMemory()
	}
	return p
}

func onRealloc(tls *libc.TLS, state, old uintptr, size libc.Tsize_t) uintptr {
	f := *(*func(*libc.TLS, uintptr, uintptr, libc.Tsize_t) uintptr)(unsafe.Pointer(&struct{ uintptr }{realloc}))
	p := f(tls, state, old, size)
	if p == 0 && size != 0 {
		engineOf(deref[lib.TJSMallocState](state).Fopaque).outOfMemory()
	}
	return p
}
