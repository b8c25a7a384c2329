import { expect, it } from 'vitest'
import type { LogComponent } from '@drover/protocol'
import type { JournalEntry } from './log-entries.ts'
import { createComponentFilter } from './component-filter.ts'

const LOG: readonly JournalEntry[] = [
  'E1121 09:38:29.528093     104 kubelet.go:2451] "Failed" err=<',
  'first reason',
  'second reason',
  'time="2026-11-21T09:38:30Z" level=info msg="Running kube-apiserver"',
  'E1220 13:06:16.469369     676 controller.go:251] "Failed to update lease"',
  '{"level":"info","msg":"ready to serve client requests"}',
].map((text, at) => ({ at, writer: 'server', text }))
const DROPPED: JournalEntry = { at: 9, writer: 'journal', text: 'Suppressed 120 messages from k3s.service' }

const filtered = (component: LogComponent) =>
  [...LOG, DROPPED]
    .toReversed()
    .flatMap(createComponentFilter(component))
    .toSorted((a, b) => a.at - b.at)
    .map(({ at, kind }) => `${String(at)} ${kind}`)

it("a component's log has its definite and possible lines, and journald's dropped-message notices", () => {
  expect(filtered('kubelet')).toEqual(['0 sure', '1 sure', '2 sure', '4 maybe', '9 gap'])
  expect(filtered('k3s')).toEqual(['3 sure', '9 gap'])
  expect(filtered('etcd')).toEqual(['5 sure', '9 gap'])
  expect(filtered('scheduler')).toEqual(['4 maybe', '9 gap'])
})
