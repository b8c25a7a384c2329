import { remedyFor, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'

const IPV6_RANGES = { pods: 'fd42::/48', services: 'fd43::/112' }

it.each([
  [
    { ip: 'fd0a::11', network: {} },
    'one has only IPv6 addresses there, but network.pods is IPv4',
    'in the spec, set network.pods to fd42::/48 and network.services to fd43::/112',
  ],
  [
    { ip: '10.0.0.11', network: IPV6_RANGES },
    'one has only IPv4 addresses there, but network.pods is IPv6',
    'in the spec, set network.pods to 10.42.0.0/16 and network.services to 10.43.0.0/16',
  ],
])(
  "a host with no address in the pod CIDR's IP family is told which CIDRs to set: %j",
  ({ ip, network }, expected, next) => {
    const addresses = [{ iface: 'eth0', ip, prefix: 24, dynamic: false }]
    const { findings } = buildPlannerInput({
      hosts: [buildHost({ name: 'one', measured: { addresses } })],
      spec: buildSpec({ network }),
    })
    expect(findings.map(({ said: message }) => [formatMessage(message), remedyFor(message)])).toEqual([
      [expected, next],
    ])
  },
)
