import { type HostMeasurements, formatMessage } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { desiredFirewall } from '../../firewall/ruleset.ts'
import { resolveConfig, type ResolveResult } from '../resolve-config.ts'

const address = (iface: string, ip: string): HostMeasurements['addresses'][number] => ({
  iface,
  ip,
  prefix: 24,
  dynamic: false,
})
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const one: TestHostSpec = {
  name: 'one',
  measured: { addresses: [address('eth0', '10.0.0.11'), address('eth1', '198.51.100.11')] },
}
const two: TestHostSpec = { name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }

const resolved = (external: string, hosts: readonly TestHostSpec[] = [one, two]): ResolveResult => {
  const spec = buildSpec({
    network: { node: '10.0.0.0/24', external },
    firewall: { admins: ['203.0.113.0/24'] },
  })
  const { input } = buildPlannerInput({ hosts: hosts.map(buildHost), spec })
  return resolveConfig({ ...input, incarnation: 1, artifacts: {}, previous: null })
}
const found = (result: ResolveResult): readonly string[] =>
  result.findings.map(({ said: message }) => message.code)

describe('resolveExternalAddresses', () => {
  it("picks the interface in the spec's external network, and skips hosts without one", () => {
    const { resolved: chosen, ...result } = resolved('198.51.100.0/24')
    expect(chosen.external).toEqual({ [ONE]: { ip: '198.51.100.11', iface: 'eth1' } })
    expect(chosen.why.map(formatMessage)).toContain(
      'others reach one at 198.51.100.11 on eth1, as network.external in the spec says (198.51.100.0/24)',
    )
    expect(found({ resolved: chosen, ...result })).toEqual([])
  })

  it('the firewall trusts no traffic on the external interface as coming from a node', () => {
    const { resolved: chosen } = resolved('eth1')
    const spec = buildSpec({ network: { external: 'eth1' }, firewall: { admins: ['203.0.113.0/24'] } })
    expect(desiredFirewall({ spec, resolved: chosen }, ONE)?.ruleset.outside).toEqual(['eth1'])
    expect(desiredFirewall({ spec, resolved: chosen }, TWO)?.ruleset.outside).toBeUndefined()
  })

  it('rejects an external interface that is the node interface, or that no host has', () => {
    expect(found(resolved('eth0'))).toEqual(['finding.external-same', 'finding.external-same'])
    expect(found(resolved('192.0.2.0/24'))).toEqual(['finding.external-none'])
  })
})
