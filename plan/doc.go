// Package plan decides which tool calls may run at the same time.
//
// Describe each call by the resources that it reads or writes. Their keys are names of your choice.
// [Waves] then returns the calls that can run together:
//
//	calls := []plan.Call{plan.Writes("orders/1"), plan.Reads("orders/1"), plan.Writes("orders/2")}
//	plan.Waves(plan.NewWaves(), calls...) // [[0 2] [1]]
//
// This package only plans. To run a model's calls, use package tool; for functions of your own,
// use package exec.
//
// # Describing a call
//
//	plan.Reads("orders/1")     may overlap other reads of this order
//	plan.Writes("orders/1")    overlaps no other call that uses this order
//	plan.ReadsTree("orders")   reads orders and every key below it
//	plan.Join(a, b)            uses what a and b use
//	plan.Free()                uses nothing that other calls use
//	plan.Call{}                is exclusive: it runs alone
//
// Two calls conflict if one of them is exclusive, or if both use one key and at least one writes
// it. Conflicting calls run in the model's order and never overlap. So if each call declares all
// that it uses, the results are those of running the calls one by one.
//
// # Choosing when calls start
//
// An [Admission] decides which call may start next:
//
//   - [NewWaves], the default, runs one wave of calls after another.
//   - [NewKeyed] starts each call as soon as the calls that it conflicts with have returned. It is
//     faster if the calls differ much in how long they take.
//   - [NewRolling] is the classic rolling pool, for comparison: every call that writes runs alone.
//   - [NewFirstFit] makes greedy first-fit waves. It keeps conflicting calls apart, but not in order.
//   - [NewSerial] runs one call after another.
//
// Package plantest tests an Admission of your own.
package plan
