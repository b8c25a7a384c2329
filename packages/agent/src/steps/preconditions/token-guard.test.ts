import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, K3S_LAYOUT, clusterTokensSealContext, type TypedOrder } from '@drover/protocol'
import {
  fromBase64Url,
  fromUtf8,
  generateEncryptionKeyPair,
  unsealSecret,
  toBase64Url,
} from '@drover/protocol/node'
import {
  executeStepOnFakeHost,
  captureHostState,
  prepareHostForStepTest,
} from '@drover/test/contracts/step/execute-order.ts'
import {
  removeFakeHostDir,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
  STEP_TEST_PARAMS,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { writeK3sTokenFiles } from '@drover/test/kit/fake-host/k3s-token-files.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const host = { root: '', orders: 0 }
beforeEach(() => void Object.assign(host, { root: createFakeHostDir(), orders: 0 }))
afterEach(() => removeFakeHostDir(host.root))

type Change = { secrets?: object; params?: object; order?: object }
const run = (kind: 'k3s.config' | 'k3s.start' | 'tokens.read', { secrets, params, order }: Change = {}) =>
  executeStepOnFakeHost({
    root: host.root,
    order: {
      ...orderForCase(kind, (host.orders += 1)),
      params: { ...STEP_TEST_PARAMS[kind], ...params },
      ...order,
    } as TypedOrder,
    secrets: { ...STEP_TEST_SECRETS, ...secrets },
  })
const tokenIn = (path: string): string => readFileSync(host.root + path, 'utf8').trim()
const OTHER = { 'server-token': 'another' }
const REFUSED = { type: 'FAILED', code: 'k3s.token' }

describe('k3s.config on a running server', () => {
  beforeEach(() => prepareHostForStepTest(host.root, 'tokens.read'))

  it.each(['server-token', 'agent-token'])(
    'k3s.config refuses to replace a working %s without a rotation, and writes nothing',
    async (name) => {
      const before = captureHostState(host.root)
      expect(await run('k3s.config', { secrets: { [name]: 'another' } })).toMatchObject(REFUSED)
      expect(captureHostState(host.root)).toEqual(before)
    },
  )

  it('k3s.config accepts a rotated token, then refuses the old one even before k3s restarts', async () => {
    await run('k3s.config', { secrets: OTHER, params: { held: { 'server-token': 1 } } })
    expect(await run('k3s.config')).toMatchObject(REFUSED)
    expect(tokenIn(K3S_LAYOUT.serverToken)).toBe('another')
  })

  it.each([
    ['for a snapshot restore', 2, []],
    ['after its data was moved to a rollback copy', 1, [DROVER_LAYOUT.wasActive]],
  ])('k3s.config lets a server go back to an older token %s', async (_, incarnation, removed) => {
    await run('k3s.config', { secrets: OTHER, params: { held: { 'server-token': 1 } } })
    writeK3sTokenFiles(host.root)
    for (const path of removed) rmSync(host.root + path)
    await run('k3s.config', { params: { held: { 'server-token': 0 } }, order: { incarnation } })
    expect(tokenIn(K3S_LAYOUT.serverToken)).toBe(STEP_TEST_SECRETS['server-token'])
  })

  it('k3s.config overwrites a token file that was edited and differs from the token that k3s uses', async () => {
    writeFileSync(host.root + K3S_LAYOUT.serverToken, 'edited\n')
    await run('k3s.config')
    expect(tokenIn(K3S_LAYOUT.serverToken)).toBe(STEP_TEST_SECRETS['server-token'])
  })
})

it("k3s.config refuses to replace a running k3s agent's token without a rotation", async () => {
  const params = { role: 'agent', config: { 'node-name': 'one', server: 'https://10.0.0.12:6443' } }
  const claim = { ...STEP_TEST_PARAMS['k3s.config'].claim, seed: 'h-bbbbbbbbbbbbbbbb' }
  await prepareHostForStepTest(host.root, 'k3s.config')
  await run('k3s.config', { params: { ...params, claim } })
  expect(await run('k3s.start', { params: { role: 'agent', initialises: false } })).toMatchObject({
    type: 'DONE',
  })
  const secrets = { 'agent-token': 'another' }
  expect(await run('k3s.config', { params: { ...params, claim }, secrets })).toMatchObject(REFUSED)
})

describe('tokens.read', () => {
  beforeEach(() => prepareHostForStepTest(host.root, 'tokens.read'))

  it("the tokens.read step returns a running server's tokens, encrypted for the requester", async () => {
    const pair = generateEncryptionKeyPair()
    const end = await run('tokens.read', { order: { answerTo: toBase64Url(pair.publicKey) } })
    const { sealed } = (end as { result: unknown }).result as { sealed: string }
    const context = clusterTokensSealContext(orderForCase('tokens.read', host.orders))
    const opened = await unsealSecret(fromBase64Url(sealed) ?? new Uint8Array(), context, pair.secret)
    expect(opened.ok && fromUtf8(opened.secret)).toBe(
      JSON.stringify({ server: STEP_TEST_SECRETS['server-token'], agent: STEP_TEST_SECRETS['agent-token'] }),
    )
  })

  it.each([
    [
      "k3s doesn't run with the token in the file",
      'k3s.token',
      async () => writeFileSync(host.root + K3S_LAYOUT.serverToken, 'edited\n'),
    ],
    ['k3s is stopped', 'k3s.start', () => fakeHostAt(host.root).units.stop('k3s')],
  ])('the tokens.read step fails when %s', async (_, code, damage) => {
    await damage()
    expect(await run('tokens.read')).toMatchObject({ type: 'FAILED', code })
  })
})
