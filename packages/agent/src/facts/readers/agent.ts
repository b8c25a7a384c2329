import { readCurrentRelease, readReleaseKey } from '../../host/read/agent-release.ts'
import type { FactReader } from './reader.ts'
import { checkStepPolicy } from '../../host/read/policy.ts'

export const readAgentFact: FactReader<'agent'> = async (host) => {
  const release = await readCurrentRelease(host)
  if (release === null) return null
  const denial = await checkStepPolicy(host, { kind: 'agent.update', class: 'disrupt' })
  return { release, key: await readReleaseKey(host), denied: denial?.message.slice(0, 300) ?? null }
}
