import { type HostMeasurements, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'

const spec = buildSpec({
  vip: { address: '10.0.0.50', by: 'keepalived' },
  addons: [{ name: 'metallb', pool: ['10.0.0.100-10.0.0.150'] }],
})
const findingsFor = (
  one: Partial<HostMeasurements>,
  two: Partial<HostMeasurements> = {},
  more = {},
): readonly string[] => {
  const hosts = [
    buildHost({ name: 'one', measured: one }),
    buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' }, measured: two }),
  ]
  return buildPlannerInput({ hosts, spec, ...more })
    .findings.filter(({ said: { code } }) => /dhcp-|-cloud/.test(code))
    .map(({ level, said: text }) => `${level}: ${formatMessage(text)}`)
}
const leased = (ip: string): Partial<HostMeasurements> => ({
  addresses: [{ iface: 'eth0', ip, prefix: 24, dynamic: true }],
})

it("rejects addresses in a host's DHCP range, unless the cluster already uses them", () => {
  const gives = (range: string): Partial<HostMeasurements> => ({ traits: { dhcpRanges: [range] } })
  expect(findingsFor(gives('10.0.0.51-10.0.0.99'))).toEqual([])
  expect(findingsFor({}, gives('10.0.0.50-10.0.0.100'))).toEqual([
    'fatal: the vip 10.0.0.50 overlaps 10.0.0.50-10.0.0.100, which the DHCP server on two gives out',
    'fatal: the pool 10.0.0.100-10.0.0.150 overlaps 10.0.0.50-10.0.0.100, which the DHCP server on two gives out',
  ])
  expect(findingsFor(gives('10.0.0.50-10.0.0.100'), {}, { approved: spec })).toEqual([])
})

it('warns about an address between two DHCP leases in its network', () => {
  expect(findingsFor(leased('10.0.0.11'), leased('10.0.0.60'))).toEqual([
    'asks: the vip 10.0.0.50 lies between 10.0.0.11 and 10.0.0.60, which hosts got by DHCP: it may be assigned to another machine',
  ])
  expect(findingsFor(leased('10.0.0.11'), leased('10.0.1.60'))).toEqual([])
  expect(findingsFor({}, leased('10.0.0.60'))).toEqual([])
})

it('rejects a virtual IP and a pool when the servers are in a cloud without ARP', () => {
  const refused: unknown = expect.stringMatching(/^fatal: one runs in Azure/)
  expect(findingsFor({ traits: { cloud: 'Azure' } })).toEqual([refused, refused])
  expect(findingsFor({}, { traits: { cloud: 'Azure' } })).toEqual([])
})
