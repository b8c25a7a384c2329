import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, NO_CLUSTER, type Order, OrderSchema } from '@drover/protocol'
import { newOrderKeys, sealAndSign, OTHER_HOST_ID } from '@drover/test/kit/orders/sign-order.ts'
import {
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
} from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { acceptOrder, verifyOrder } from './accept-order.ts'
import { readFences } from './fences.ts'

const fixture = { root: '' }
const keys = newOrderKeys()
beforeEach(() => {
  fixture.root = createFakeHostDir()
})
afterEach(() => removeFakeHostDir(fixture.root))

const accept = (change: Partial<Order> = {}, now: number | null = 1000) => {
  const order = { ...orderForCase('k3s.config'), ...change } as Order
  return acceptOrder(order, {
    host: fakeHostAt(fixture.root),
    hostId: STEP_TEST_HOST_ID,
    coordinatorKey: () => keys.verify,
    serverNow: () => now,
  })
}
const claim = (text: string): void => writeFileSync(`${fixture.root}/var/lib/drover/claim.json`, text)
const policy = (value: unknown, mode = 0o644): void =>
  writeFileSync(
    `${fixture.root}/etc/drover/policy.json`,
    typeof value === 'string' ? value : JSON.stringify(value),
    { mode },
  )
const worldWritablePolicy = (): void => {
  policy({ version: 1 })
  chmodSync(`${fixture.root}/etc/drover/policy.json`, 0o666)
}

describe('verifyOrder', () => {
  it('accepts only unmodified orders signed by the coordinator', async () => {
    const signed = await sealAndSign(keys, orderForCase('k3s.config'), {})
    expect(verifyOrder(signed, keys.verify)?.kind).toBe('k3s.config')
    expect(verifyOrder(signed, newOrderKeys().verify)).toBeNull()
    const changed = Buffer.from(signed.order, 'base64url').toString().replace('"attempt":1', '"attempt":2')
    expect(
      verifyOrder({ ...signed, order: Buffer.from(changed).toString('base64url') }, keys.verify),
    ).toBeNull()
  })
})

describe('acceptOrder', () => {
  it('acceptOrder accepts a valid step order and saves its sequence counters (epoch and fence)', async () => {
    expect(await accept({ epoch: 4, fence: { resource: 'home', value: 9 } })).toMatchObject({ ok: true })
    expect(await readFences(fakeHostAt(fixture.root))).toEqual({ epoch: 4, fences: { home: 9 } })
  })

  it.each([
    ['another host', { audience: OTHER_HOST_ID }, 'order.audience'],
    ['a kind that is not known', { kind: 'host.shell' }, 'order.kind'],
    ['params that are not of the kind', { params: { role: 'king' } }, 'order.kind'],
    ['a time that is over', { notAfter: 999 }, 'order.expired'],
  ] as const)('acceptOrder refuses a step order for %s', async (_name, change, code) => {
    expect(await accept(change as Partial<Order>)).toMatchObject({ ok: false, code })
    expect((await readFences(fakeHostAt(fixture.root))).epoch).toBe(0)
  })

  it("acceptOrder refuses every step order until the coordinator's time is known", async () => {
    expect(await accept({}, null)).toMatchObject({ ok: false, code: 'order.expired' })
  })

  it('acceptOrder refuses a step order older than the newest one seen, and accepts an equally new one', async () => {
    await accept({ epoch: 4, fence: { resource: 'home', value: 9 } })
    expect(await accept({ epoch: 3, fence: { resource: 'home', value: 10 } })).toMatchObject({
      code: 'order.epoch',
    })
    expect(await accept({ epoch: 4, fence: { resource: 'home', value: 8 } })).toMatchObject({
      code: 'order.fence',
    })
    expect(await accept({ epoch: 4, fence: { resource: 'home', value: 9 } })).toMatchObject({ ok: true })
    expect(await accept({ epoch: 4, fence: { resource: 'other', value: 1 } })).toMatchObject({ ok: true })
  })

  it('after a coordinator restart, order numbers start over and orders from before it are refused', async () => {
    await accept({ epoch: 4, fence: { resource: 'home', value: 9 } })
    expect(await accept({ epoch: 5, fence: { resource: 'home', value: 2 } })).toMatchObject({ ok: true })
    expect(await readFences(fakeHostAt(fixture.root))).toEqual({ epoch: 5, fences: { home: 2 } })
    expect(await accept({ epoch: 5, fence: { resource: 'home', value: 1 } })).toMatchObject({
      code: 'order.fence',
    })
    expect(await accept({ epoch: 4, fence: { resource: 'home', value: 10 } })).toMatchObject({
      code: 'order.epoch',
    })
  })

  it('acceptOrder throws when the file of order sequence counters (fences.json) is corrupt', async () => {
    writeFileSync(`${fixture.root}/var/lib/drover/fences.json`, '{"epoch":')
    await expect(accept()).rejects.toMatchObject({ code: 'step.journal' })
  })

  it.each([
    ['another cluster', '{"cluster":"other","incarnation":1,"seed":"h-aaaaaaaaaaaaaaaa"}'],
    ['a later incarnation', '{"cluster":"home","incarnation":2,"seed":"h-aaaaaaaaaaaaaaaa"}'],
    ['something unreadable', '{"cluster":"home"'],
  ])(
    "acceptOrder refuses a step order when the host's cluster membership record names %s",
    async (_name, text) => {
      claim(text)
      expect(await accept()).toMatchObject({ ok: false, code: 'order.claim' })
    },
  )

  it('accepts an order for the cluster that the host belongs to', async () => {
    claim('{"cluster":"home","incarnation":1,"seed":"h-aaaaaaaaaaaaaaaa"}')
    expect(await accept()).toMatchObject({ ok: true })
    expect(await accept({ cluster: ClusterNameSchema.parse('other') })).toMatchObject({ code: 'order.claim' })
  })

  it('accepts an order for no cluster whatever the claim, but only for a step that any host may run', async () => {
    claim('damaged')
    const cluster = OrderSchema.shape.cluster.parse(NO_CLUSTER)
    const { kind, params } = orderForCase('copies.store')
    expect(await accept({ cluster, kind, params } as Partial<Order>)).toMatchObject({ ok: true })
    expect(await accept({ cluster })).toMatchObject({ code: 'order.claim' })
  })

  it('refuses an order when the VETO file exists', async () => {
    writeFileSync(`${fixture.root}/etc/drover/VETO`, '')
    expect(await accept()).toMatchObject({ code: 'order.veto' })
  })

  it.each([
    ['denies the step', () => policy({ version: 1, deny_types: ['k3s.config'] })],
    ['denies its class', () => policy({ version: 1, classes: { prepare: 'deny' } })],
    ['is not JSON', () => policy('{"version":1,}')],
    ['has a key twice', () => policy('{"version":1,"deny_types":[],"deny_types":[]}')],
    ['is empty', () => policy('')],
    ['may be written by others', () => worldWritablePolicy()],
    ['is a link', () => symlinkSync('/etc/hostname', `${fixture.root}/etc/drover/policy.json`)],
    ['is a folder', () => mkdirSync(`${fixture.root}/etc/drover/policy.json`)],
    ['is far too large', () => policy(`{"version":1}${' '.repeat(70_000)}`)],
  ])('refuses an order when policy.json %s', async (_name, make) => {
    make()
    expect(await accept()).toMatchObject({ ok: false, code: 'order.policy' })
  })

  it('refuses an order with an option that policy.json denies, and names it', async () => {
    const order = orderForCase('k3s.config')
    const { config } = order.params as { config: object }
    const params = { ...order.params, config: { ...config, 'kubelet-arg': ['max-pods=9', 'Root_Dir=/srv'] } }
    policy({ version: 1, deny_options: ['*'] })
    expect(await accept()).toMatchObject({ ok: true })
    expect(await accept({ params } as Partial<Order>)).toMatchObject({
      code: 'order.policy',
      message: '/etc/drover/policy.json: deny_options denies kubelet-arg:root-dir',
    })
  })

  it('refuses an order when policy.json has curly quotes, and names the line and the fix', async () => {
    policy('{\n“version”: 1}')
    expect(await accept()).toMatchObject({
      code: 'order.policy',
      message: expect.stringMatching(/line 2: .*retype its quotes/) as string,
    })
  })

  it('accepts an order that policy.json does not deny', async () => {
    policy({ version: 1, deny_types: ['k3s.uninstall'] })
    expect(await accept()).toMatchObject({ ok: true })
  })
})
