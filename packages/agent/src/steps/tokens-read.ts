import { DroverError, K3S, tokensContextOf, unitOf } from '@drover/protocol'
import { fromText, sealSecret, toText, utf8 } from '@drover/protocol/node'
import { bareToken } from '../core/k3s/token.ts'
import type { HostReader } from '../host/host.ts'
import { AT, readHeld } from '../host/read/k3s-marks.ts'
import { readClusterTokens } from '../host/read/tokens.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { ownToken } from './pieces/token-list.ts'
import { blocked, type StepModule } from './step.ts'

/**
 * The tokens of this server, if they work. k3s writes server/token only after the token has opened the
 * datastore, so a token file that matches it on a running server is the right one.
 */
const workingTokens = async (host: HostReader): Promise<{ server: string; agent: string }> => {
  if ((await host.units.state(unitOf('server'))).active !== 'active')
    throw new DroverError('k3s.start', "k3s isn't running as a server")
  const server = await ownToken(host)
  if (server !== (await readClusterTokens(host))?.server)
    throw new DroverError(
      'k3s.token',
      `${K3S.serverToken} isn't the token that k3s runs with, which is in ${K3S.data}/server/token`,
    )
  return { server, agent: bareToken((await host.files.text(AT.agentToken)) ?? '').trim() }
}

/** Seals the tokens that this server runs with to the key that the order names. */
export const tokensRead: StepModule<'tokens.read'> = {
  kind: 'tokens.read',
  check: async (host, { params }) => {
    const claim = await heldClaim(host, params)
    if (typeof claim === 'string') return blocked('order.claim', claim)
    await workingTokens(host)
    return { is: 'needed', said: 'the coordinator asked for them' }
  },
  note: () => Promise.resolve(null),
  apply: () => Promise.resolve(null),
  verify: async (host, { order }) => {
    const key = order.answerTo === null ? null : fromText(order.answerTo)
    if (key?.length !== 32)
      throw new DroverError('step.secret', 'the order has no key to encrypt the tokens with')
    const text = utf8(JSON.stringify(await workingTokens(host)))
    const { held } = await readHeld(host)
    return { sealed: toText(await sealSecret(text, tokensContextOf(order), key)), held }
  },
  undo: 'nothing-to-undo',
}
