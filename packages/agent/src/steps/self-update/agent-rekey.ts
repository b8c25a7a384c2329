import { DroverError } from '@drover/protocol'
import { followKeyRotations } from '@drover/protocol/node'
import { readReleaseKey, RELEASE_KEY_PATH } from '../../host/read/agent-release.ts'
import { blocked, type StepModule } from '../shared/step.ts'

export const agentRekeyStep: StepModule<'agent.rekey'> = {
  check: async (host, { params: { key, rotations } }) => {
    const pinned = await readReleaseKey(host)
    if (pinned === key) return { is: 'satisfied', message: 'the key is pinned' }
    return pinned !== null && followKeyRotations(pinned, rotations) === key
      ? { is: 'needed', message: 'an earlier key is pinned' }
      : blocked('update.signature', "the new key isn't signed with a key that this host has pinned")
  },
  apply: async (host, { params }) => {
    await host.files.write(RELEASE_KEY_PATH, `${params.key}\n`, 0o644)
    return null
  },
  verify: async (host, { params }) => {
    if ((await readReleaseKey(host)) === params.key) return {}
    throw new DroverError('step.tool', `${RELEASE_KEY_PATH} changed while the key was pinned`)
  },
  undo: 'irreversible',
}
