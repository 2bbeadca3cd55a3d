// Package plan decides which tool calls may run at the same time.
//
// Describe each call by the resources that it reads or writes. You name each resource with a key of
// your choice. [Waves] then groups the calls into waves, which are sets of calls that can run
// together:
//
//	calls := []plan.Call{plan.Writes("orders/1"), plan.Reads("orders/1"), plan.Writes("orders/2")}
//	plan.Waves(plan.NewWaves(), calls...) // [[0 2] [1]]
//
// This package only plans, and runs nothing. Use package tool to run the calls of a model, or
// package exec to run functions of your own.
//
// # Describing a call
//
// A [Call] holds claims, each of which says that the call reads or writes a key:
//
//	plan.Reads("orders/1")     may overlap other calls that only read this key
//	plan.Writes("orders/1")    overlaps no other call that uses this key
//	plan.ReadsTree("orders")   reads "orders" and every key below it, such as "orders/1"
//	plan.Join(a, b)            has the claims of both a and b
//	plan.Free()                uses nothing that other calls use
//	plan.Call{}                is exclusive, which means that it runs alone
//
// Two calls conflict if one of them is exclusive, or if they use the same key and at least one of
// them writes it. Conflicting calls never overlap, and they run in the order in which the model
// wrote them. So if each call declares everything that it uses, the results are the same as if the
// calls had run one by one.
//
// # Choosing when calls start
//
// An [Admission] is a scheduler: it decides which call may start next. There are five:
//
//   - [NewWaves], the default, runs one wave after another.
//   - [NewKeyed] starts each call as soon as the earlier calls that it conflicts with have returned.
//     It is faster than waves if some calls take much longer than others.
//   - [NewRolling] is the classic rolling pool, in which every call that writes runs alone. It is
//     here for comparison.
//   - [NewFirstFit] makes plain greedy first-fit waves. It keeps conflicting calls apart, but it is
//     the only one that can change their order.
//   - [NewSerial] runs one call after another.
//
// If you write an Admission of your own, package plantest can test it.
package plan
