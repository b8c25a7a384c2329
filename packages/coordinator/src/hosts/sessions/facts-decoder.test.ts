import { DEFAULT_REPORTED_FACTS, type HostFactsMessage } from '@drover/protocol'
import { utf8 } from '@drover/protocol/node'
import { expect, it } from 'vitest'
import type { HubSession } from '../../fleet/hub/index.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { createFactsDecoder } from './facts-decoder.ts'

const textOf = (ageMs: number, raftIndex: number, healthy = true): string => {
  const etcd = { id: '1', member: 'voter', healthy, leader: '1', raftIndex, members: null }
  return JSON.stringify({ ageMs, facts: { ...DEFAULT_REPORTED_FACTS, etcd }, cluster: null })
}

const createReader = (): ((text: string) => HostFactsMessage | null) => {
  const decode = createFactsDecoder(emptyFleetState())
  const session = { nodeId: 'one' } as HubSession
  return (text) => {
    const read = decode(session, utf8(text))
    return read.ok ? read.value : null
  }
}

it("a report that differs only in its age and raft index isn't parsed again, and any other is", () => {
  const read = createReader()
  const first = read(textOf(5, 100))
  const repeated = read(textOf(70, 2_000))
  expect(repeated?.ageMs).toBe(70)
  expect(repeated?.facts).toBe(first?.facts)
  expect(read(textOf(70, 2_000, false))?.facts.etcd?.healthy).toBe(false)
  expect(read(textOf(70, 2_000))?.facts.etcd?.healthy).toBe(true)
})

it.each([
  ['"ageMs":5', '"ageMs":-5'],
  ['"ageMs":5', '"ageMs":05'],
  ['"ageMs":5', '"ageMs":99999999999999999'],
  ['"raftIndex":100', '"raftIndex":1.5'],
  ['"raftIndex":100,', ''],
])('a repeated report with %s replaced by %j is refused', (valid, invalid) => {
  const read = createReader()
  expect([read(textOf(5, 100))?.ageMs, read(textOf(5, 100).replace(valid, invalid))]).toEqual([5, null])
})
