import { DroverError, K3S_LAYOUT, k3sUnitOf } from '@drover/protocol'
import { toShortToken } from '../../core/k3s/install/token.ts'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS, readCredentialsMarker } from '../../host/read/k3s-markers.ts'
import { readClusterTokens } from '../../host/read/tokens.ts'
import { readServerToken } from './token-list.ts'
import type { StepModule } from '../shared/step.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'
import { sealForCoordinator } from '../shared/seal-result.ts'

/**
 * Returns this server's tokens, or throws unless they are known to work. k3s writes server/token only after
 * that token has decrypted the datastore, so Drover's token file must match it on a running server.
 */
const workingTokens = async (host: HostReader): Promise<{ server: string; agent: string }> => {
  if ((await host.units.state(k3sUnitOf('server'))).active !== 'active')
    throw new DroverError('k3s.start', "k3s isn't running as a server")
  const server = await readServerToken(host)
  if (server !== (await readClusterTokens(host))?.server)
    throw new DroverError(
      'k3s.token',
      `${K3S_LAYOUT.serverToken} isn't the token that k3s runs with, which is in ${K3S_LAYOUT.data}/server/token`,
    )
  if ((await readChangedFiles(host, 'server')).includes(HOST_PATHS.agentToken))
    throw new DroverError('k3s.token', `${K3S_LAYOUT.agentToken} isn't the file that Drover wrote`)
  return { server, agent: toShortToken((await host.files.text(HOST_PATHS.agentToken)) ?? '').trim() }
}

/** Returns the tokens that this k3s server runs with, encrypted with the public key that the coordinator sent. */
export const tokensReadStep: StepModule<'tokens.read'> = {
  check: async (host, { params }) => {
    const mismatch = await checkExpectedClaim(host, params)
    if (mismatch !== null) return mismatch
    await workingTokens(host)
    return { is: 'needed', message: 'the coordinator requested them' }
  },
  apply: () => Promise.resolve(null),
  verify: async (host, { order }) => {
    const sealed = await sealForCoordinator(order, await workingTokens(host))
    return { sealed, held: (await readCredentialsMarker(host)).held }
  },
  undo: 'nothing-to-undo',
}
