import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { K3S, type StepKind, type TypedOrder } from '@drover/protocol'
import { carryOut, pictureOf } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf, PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { changeWorld, readWorld } from '@drover/test/kit/fake-host/world.ts'
import { expect, it } from 'vitest'
import { readFacts } from '../facts/read-facts.ts'

const fresh = createModels()
const [CA, OTHER] = ['a'.repeat(64), 'b'.repeat(64)]
const order = (kind: StepKind, more: object, place = 1): TypedOrder =>
  ({ ...orderOf(kind, place), params: { ...PARAMS[kind], ...more } }) as TypedOrder
const tokens = (root: string): readonly string[] =>
  [K3S.serverToken, K3S.agentToken].map((path) => readFileSync(`${root}${path}`, 'utf8'))
const WHOLE = (ca: string): readonly string[] => [
  `K10${ca}::server:server-token-of-the-case\n`,
  `K10${ca}::node:agent-token-of-the-case\n`,
]
const factsOf = async (root: string) =>
  (await readFacts({ host: hostOf(root), cluster: async () => ({ ready: true, nodes: null }) })).facts

it('k3s.start pins the CA hash in the token files before k3s reads them, and undo removes it', async () => {
  const root = await fresh('k3s.start')
  const before = pictureOf(root)
  changeWorld(root, (world) => void (world.startFault = 'level=fatal msg="no"'))
  expect(await carryOut({ root, order: order('k3s.start', { ca: CA }, 1) })).toMatchObject({
    type: 'FAILED',
    undone: 'undone',
  })
  expect(pictureOf(root)).toEqual(before)
  changeWorld(root, (world) => void (world.startFault = null))
  expect(await carryOut({ root, order: order('k3s.start', { ca: CA }, 2) })).toMatchObject({ type: 'DONE' })
  expect(tokens(root)).toEqual(WHOLE(CA))
})

it('k3s.config pins another CA without a restart, and older snapshots stay restorable', async () => {
  const root = await fresh('snapshot.delete')
  mkdirSync(`${root}${K3S.data}/server`, { recursive: true })
  writeFileSync(`${root}${K3S.data}/server/token`, WHOLE(CA)[0] ?? '')
  const [before, started] = [await factsOf(root), readWorld(root).ledger.length]
  expect(before).toMatchObject({ k3s: { current: true }, trust: { ca: CA, pinned: null } })
  expect(before.snapshots.map(({ opens }) => opens)).toContain(true)
  for (const ca of [CA, OTHER]) {
    const place = ca === CA ? 1 : 2
    expect(await carryOut({ root, order: order('k3s.config', { ca }, place) })).toMatchObject({
      type: 'DONE',
    })
    expect(tokens(root)).toEqual(WHOLE(ca))
    expect(await factsOf(root)).toEqual({ ...before, trust: { ca: CA, pinned: ca } })
  }
  expect(readWorld(root).ledger).toHaveLength(started)
  expect(existsSync(`${root}${K3S.kubeconfig}`)).toBe(true)
})
