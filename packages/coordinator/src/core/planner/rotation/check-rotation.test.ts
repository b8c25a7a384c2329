import type { HostFacts, HostId, PlannerInput, RotatableCredential } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import {
  convergedHostFacts,
  convergedPlannerInput,
  withAgentCapability,
  withFacts,
  withHostsOffline,
} from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { checkRotation } from './check-rotation.ts'

const names = ['one', 'two', 'three']
const hosts = [
  ...names.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
  buildHost({ name: 'four', ip: '10.0.0.14', labels: { role: 'worker' } }),
]
const { input } = buildPlannerInput({ hosts, spec: buildSpec({ datastore: 'etcd', servers: { names } }) })
const converged = convergedPlannerInput(input)
const TWO = hostIdOf('two')
const FOUR = hostIdOf('four')

const k3sWith = (id: HostId, more: object): Partial<HostFacts> => {
  const { k3s } = convergedHostFacts(converged, id)
  return k3s === null ? {} : { k3s: { ...k3s, ...more } }
}
const withK3s = (id: HostId, more: object): PlannerInput => withFacts(converged, { [id]: k3sWith(id, more) })
const findingsOf = (now: PlannerInput): unknown[] =>
  checkRotation(now, 'certificates').map(({ said: { code, args } }) => [code, args['hosts'] ?? args['host']])

describe('checkRotation', () => {
  it('allows a rotation on a healthy cluster, even with an agent offline', () => {
    expect(findingsOf(converged)).toEqual([])
    expect(findingsOf(withHostsOffline(converged, FOUR))).toEqual([])
  })

  it.each<readonly [why: string, now: PlannerInput, found: readonly [code: string, hosts: string]]>([
    ['a server is offline', withHostsOffline(converged, TWO), ['finding.rotate-away', 'two']],
    ['k3s is down on a server', withK3s(TWO, { state: 'failed' }), ['finding.rotate-away', 'two']],
    ['a restart is due', withK3s(FOUR, { current: false }), ['finding.rotate-changing', 'four']],
    [
      'a server is leaving',
      { ...converged, resolved: { ...converged.resolved, leaving: [TWO] } },
      // The leaving server is also the first server's join target, so that server's config changes too.
      ['finding.rotate-changing', 'one, two'],
    ],
    ['a Drover agent is too old', withAgentCapability(converged, FOUR, 1), ['finding.old-agents', 'four']],
  ])('rejects a rotation while %s', (_why, now, wanted) => expect(findingsOf(now)).toEqual([wanted]))

  it('rejects an encryption key rotation while a server Node matches no Drover host', () => {
    const spec = { ...converged.spec, serverOptions: { 'secrets-encryption': true } }
    const encrypted = convergedPlannerInput({ ...converged, spec })
    const refused = (what: RotatableCredential): unknown =>
      checkRotation(encrypted, what, ['old-1', 'old-2']).map(({ said: { code, args } }) => [
        code,
        args['nodes'],
      ])
    expect(refused('encryption-keys')).toEqual([['finding.rotate-hostless', 'old-1 old-2']])
    expect(refused('certificates')).toEqual([])
    expect(checkRotation(encrypted, 'encryption-keys')).toEqual([])
  })

  it.each([
    [{}, ['finding.rotate-unencrypted']],
    [{ 'secrets-encryption': true }, []],
    [
      { 'secrets-encryption': true, 'secrets-encryption-provider': 'secretbox' },
      ['finding.rotate-secretbox'],
    ],
  ])('allows an encryption key rotation only with a supported provider: %j', (serverOptions, wanted) => {
    const spec = { ...converged.spec, serverOptions }
    const other = checkRotation({ ...converged, spec }, 'encryption-keys').map(
      ({ said: message }) => message.code,
    )
    expect(other.filter((code) => code !== 'finding.rotate-changing')).toEqual(wanted)
  })
})
