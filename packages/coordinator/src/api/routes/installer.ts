import { DroverError } from '@drover/protocol'
import { renderInstaller } from '../../system/assets.ts'
import type { Handlers } from '../types.ts'

/**
 * Serves the agent's install script, with this coordinator's pin and bundle hashes filled in. It contains no
 * secret.
 */
export const installerHandlers: Handlers<'installer'> = {
  'installer.download': async ({ assets, keys, version }, _request, reply) => {
    if (assets.bundles.length === 0)
      throw new DroverError(
        'artifact.unknown',
        'this coordinator has no Drover agent to install: start it from its archive',
      )
    return reply.type('text/x-shellscript').send(renderInstaller(assets, keys.pin, version))
  },
}
