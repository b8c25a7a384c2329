import type { TypedOrder } from '@drover/protocol'
import { orderSecretSealContext } from '@drover/protocol'
import { sealSecret, toBase64Url, utf8 } from '@drover/protocol/node'
import { newOrderKeys } from '@drover/test/kit/orders/sign-order.ts'
import { orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'
import { decryptOrderSecrets } from './run-journaled.ts'

const keys = newOrderKeys()
const order = orderForCase('k3s.config')
const seal = async (text: string, context = orderSecretSealContext(order, 'server-token')): Promise<string> =>
  toBase64Url(await sealSecret(utf8(text), context, keys.seal.publicKey))
const withTokens = (server: string, agent: string): TypedOrder =>
  ({ ...order, sealed: { 'server-token': server, 'agent-token': agent } }) as TypedOrder
const open = (sealed: TypedOrder, secret = keys.seal.secret): Promise<unknown> =>
  decryptOrderSecrets(sealed, async () => secret)

describe('decryptOrderSecrets', () => {
  it('decrypts the secrets that the step needs', async () => {
    const agent = await seal('agent-word', orderSecretSealContext(order, 'agent-token'))
    expect(await open(withTokens(await seal('server-word'), agent))).toEqual({
      'server-token': 'server-word',
      'agent-token': 'agent-word',
    })
    expect(await open(orderForCase('k3s.start'))).toEqual({})
  })

  it('a secret is rejected if missing, not plain text, or encrypted for another order, name or host', async () => {
    const other = { ...orderSecretSealContext(order, 'server-token'), orderId: 'ord-bbbbbbbbbbbbbbbb' }
    const cases = [
      '',
      'AAAA',
      await seal('x', other),
      await seal('x', orderSecretSealContext(order, 'agent-token')),
      await seal('two\nlines'),
      await seal(''),
    ]
    for (const sealed of cases)
      await expect(open(withTokens(sealed, ''))).rejects.toMatchObject({ code: 'step.secret' })
    await expect(open(withTokens(await seal('x'), ''), newOrderKeys().seal.secret)).rejects.toMatchObject({
      code: 'step.secret',
    })
  })
})
