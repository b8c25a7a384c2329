import { randomBytes } from 'node:crypto'
import { type HostId, type Order, tokensContextOf } from '@drover/protocol'
import { fromText, fromUtf8, openAtRest, sealSecret, toText, utf8 } from '@drover/protocol/node'
import { createQuietLog } from '@drover/test/kit/coordinator/quiet-log.ts'
import { expect, it } from 'vitest'
import type { OrderRow } from '../store/orders.ts'
import { adoptedTokens, tokensSealTo } from './adopted-tokens.ts'

const kek = new Uint8Array(randomBytes(32))
const ABOUT = { id: 'ord-aaaaaaaaaaaaaaaa', cluster: 'home', host: 'h-aaaaaaaaaaaaaaaa' as HostId }

const ended = (result: object, kind = 'k3s.adopt'): OrderRow =>
  ({ ...ABOUT, kind, state: { kind: 'done', result, elapsedMs: 1 } }) as unknown as OrderRow

const sealed = async (value: unknown, order = ABOUT.id): Promise<string> => {
  const context = tokensContextOf({ id: order, cluster: 'home', audience: ABOUT.host } as Order)
  const key = fromText(tokensSealTo(kek, ABOUT.id)) ?? new Uint8Array()
  return toText(await sealSecret(utf8(JSON.stringify(value)), context, key))
}

it("decrypts an adopted cluster's tokens from the order's result and encrypts them for storage", async () => {
  const { log, lines } = createQuietLog()
  const context = { keys: { kek }, now: () => 5, log } as unknown as Parameters<typeof adoptedTokens>[0]
  const rows = await adoptedTokens(context, ended({ sealed: await sealed({ server: 's', agent: 'a' }) }))
  const opened = await Promise.all(
    rows.map(async ({ id, boxed }) => [
      id,
      fromUtf8((await openAtRest(new Uint8Array(boxed), id, kek)) ?? new Uint8Array()),
    ]),
  )
  expect(opened).toEqual([
    ['cluster/home/server-token', 's'],
    ['cluster/home/agent-token', 'a'],
  ])
  expect(await adoptedTokens(context, ended({ sealed: 'x' }, 'kubeconfig.read'))).toEqual([])
  expect(await adoptedTokens(context, ended({}))).toEqual([])
  expect(lines).toEqual([])
  for (const wrong of [
    await sealed({ server: 's' }),
    await sealed({ server: 's', agent: 'a' }, 'ord-bbbbbbbbbbbbbbbb'),
    'AAAA',
  ])
    expect(await adoptedTokens(context, ended({ sealed: wrong }))).toEqual([])
  expect(lines).toHaveLength(3)
})
