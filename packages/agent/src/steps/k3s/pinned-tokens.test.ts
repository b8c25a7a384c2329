import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, type StepKind, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost, captureHostState } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { expect, it } from 'vitest'
import { readFacts } from '../../facts/read-facts.ts'

const fresh = createPreparedHostFactory()
const CA = 'a'.repeat(64)
const OTHER = 'b'.repeat(64)
const order = (kind: StepKind, more: object, place = 1): TypedOrder =>
  ({ ...orderForCase(kind, place), params: { ...STEP_TEST_PARAMS[kind], ...more } }) as TypedOrder
const tokens = (root: string): readonly string[] =>
  [K3S_LAYOUT.serverToken, K3S_LAYOUT.agentToken].map((path) => readFileSync(`${root}${path}`, 'utf8'))
const pinnedTokens = (ca: string): readonly string[] => [
  `K10${ca}::server:server-token-of-the-case\n`,
  `K10${ca}::node:agent-token-of-the-case\n`,
]
const factsOf = async (root: string) =>
  (await readFacts({ host: fakeHostAt(root), cluster: async () => ({ ready: true, nodes: null }) })).facts

it('k3s.start adds the CA hash to the token files, and removes it again if the start fails', async () => {
  const root = await fresh('k3s.start')
  const before = captureHostState(root)
  updateHostState(root, (state) => void (state.startFault = 'level=fatal msg="no"'))
  expect(await executeStepOnFakeHost({ root, order: order('k3s.start', { ca: CA }, 1) })).toMatchObject({
    type: 'FAILED',
    undone: 'undone',
  })
  expect(captureHostState(root)).toEqual(before)
  updateHostState(root, (state) => void (state.startFault = null))
  expect(await executeStepOnFakeHost({ root, order: order('k3s.start', { ca: CA }, 2) })).toMatchObject({
    type: 'DONE',
  })
  expect(tokens(root)).toEqual(pinnedTokens(CA))
})

it("when k3s.config changes the tokens' CA hash, k3s isn't restarted and snapshots stay usable", async () => {
  const root = await fresh('snapshot.delete')
  mkdirSync(`${root}${K3S_LAYOUT.data}/server`, { recursive: true })
  writeFileSync(`${root}${K3S_LAYOUT.data}/server/token`, pinnedTokens(CA)[0] ?? '')
  const before = await factsOf(root)
  const started = readHostState(root).ledger.length
  expect(before).toMatchObject({ k3s: { current: true }, trust: { ca: CA, pinned: null } })
  expect(before.snapshots.map(({ opens }) => opens)).toContain(true)
  for (const ca of [CA, OTHER]) {
    const place = ca === CA ? 1 : 2
    expect(await executeStepOnFakeHost({ root, order: order('k3s.config', { ca }, place) })).toMatchObject({
      type: 'DONE',
    })
    expect(tokens(root)).toEqual(pinnedTokens(ca))
    expect(await factsOf(root)).toEqual({ ...before, trust: { ca: CA, pinned: ca } })
  }
  expect(readHostState(root).ledger).toHaveLength(started)
  expect(existsSync(`${root}${K3S_LAYOUT.kubeconfig}`)).toBe(true)
})
