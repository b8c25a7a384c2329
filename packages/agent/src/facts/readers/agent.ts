import { DROVER_LAYOUT } from '@drover/protocol'
import { evaluatePolicy } from '../../core/policy.ts'
import { absolutePath } from '../../host/path.ts'
import { readCurrentRelease, readReleaseKey } from '../../host/read/agent-release.ts'
import { readHostPolicy } from '../../host/read/policy.ts'
import type { FactReader } from './reader.ts'

export const readAgentFact: FactReader<'agent'> = async (host) => {
  const release = await readCurrentRelease(host)
  if (release === null) return null
  const denial = evaluatePolicy({
    kind: 'agent.update',
    class: 'disrupt',
    file: await readHostPolicy(host),
    veto: await host.files.has(absolutePath(DROVER_LAYOUT.veto)),
  })
  return { release, key: await readReleaseKey(host), denied: denial?.message.slice(0, 300) ?? null }
}
