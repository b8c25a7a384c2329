import { randomBytes } from 'node:crypto'
import { type HostId, type Order, clusterTokensSealContext } from '@drover/protocol'
import { fromBase64Url, fromUtf8, decryptAtRest, sealSecret, toBase64Url, utf8 } from '@drover/protocol/node'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import { expect, it } from 'vitest'
import type { OrderRow } from '../../../store/orders.ts'
import { adoptedTokenSecrets, tokenSealingPublicKey } from './adopted-tokens.ts'

const kek = new Uint8Array(randomBytes(32))
const ORDER = { id: 'ord-aaaaaaaaaaaaaaaa', cluster: 'home', host: 'h-aaaaaaaaaaaaaaaa' as HostId }

const doneOrder = (result: object, kind = 'k3s.adopt'): OrderRow =>
  ({ ...ORDER, kind, state: { kind: 'done', result, elapsedMs: 1 } }) as unknown as OrderRow

const sealed = async (value: unknown, order = ORDER.id): Promise<string> => {
  const context = clusterTokensSealContext({ id: order, cluster: 'home', audience: ORDER.host } as Order)
  const key = fromBase64Url(tokenSealingPublicKey(kek, ORDER.id)) ?? new Uint8Array()
  return toBase64Url(await sealSecret(utf8(JSON.stringify(value)), context, key))
}

it("decrypts an adopted cluster's tokens from the order's result and encrypts them for storage", async () => {
  const { log, lines } = createMemoryLog()
  const context = { keys: { kek }, now: () => 5, log } as unknown as Parameters<typeof adoptedTokenSecrets>[0]
  const rows = await adoptedTokenSecrets(
    context,
    doneOrder({ sealed: await sealed({ server: 's', agent: 'a' }) }),
  )
  const opened = await Promise.all(
    rows.map(async ({ id, boxed }) => [
      id,
      fromUtf8((await decryptAtRest(new Uint8Array(boxed), id, kek)) ?? new Uint8Array()),
    ]),
  )
  expect(opened).toEqual([
    ['cluster/home/server-token', 's'],
    ['cluster/home/agent-token', 'a'],
  ])
  expect(await adoptedTokenSecrets(context, doneOrder({ sealed: 'x' }, 'kubeconfig.read'))).toEqual([])
  expect(await adoptedTokenSecrets(context, doneOrder({}))).toEqual([])
  expect(lines).toEqual([])
  for (const invalid of [
    await sealed({ server: 's' }),
    await sealed({ server: 's', agent: 'a' }, 'ord-bbbbbbbbbbbbbbbb'),
    'AAAA',
  ])
    expect(await adoptedTokenSecrets(context, doneOrder({ sealed: invalid }))).toEqual([])
  expect(lines).toHaveLength(3)
})
