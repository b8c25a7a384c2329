import { type NetworkPath, remedyFor, formatMessage } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { ProbeEndpoint } from './choose-paths.ts'
import { findNetworkPathProblems } from './evaluate-paths.ts'

const endpoint = (name: string): ProbeEndpoint => ({
  id: hostIdOf(name),
  name,
  role: 'agent',
  ip: '',
  iface: '',
})
const HEALTHY = { sent: 20, lost: 1, mtu: 1_450, pathMtu: 1_450 }
const findingsFor = (change: Partial<NetworkPath>): readonly string[] => {
  const path = {
    from: '',
    to: '',
    ports: [],
    rttUs: 1,
    underlay: null,
    overlay: HEALTHY,
    pod: true,
    ...change,
  }
  const probed = ['a', 'b'].map((from) => ({ from: endpoint(from), to: endpoint('c'), path }))
  return findNetworkPathProblems(buildSpec(), probed).map(
    ({ level, said: message }) => `${level}: ${formatMessage(message)}; ${String(remedyFor(message))}`,
  )
}

it("doesn't report a single lost datagram", () => expect(findingsFor({})).toEqual([]))

it.each<[Partial<NetworkPath>, RegExp]>([
  [
    { ports: [{ proto: 'udp', port: 8472, for: 'pods', state: 'silent' }] },
    /^asks: 8472\/udp \(pods\) on c is unreachable from a, b/,
  ],
  [
    { underlay: { ...HEALTHY, mtu: 1_500, pathMtu: 1_400 } },
    /^asks: .* 1400 bytes .* 1500 \(1450 plus 50 of its own\)/,
  ],
  [{ overlay: { ...HEALTHY, lost: 5 } }, /^asks: 25 % of the packets from a, b to c/],
  [
    { overlay: { ...HEALTHY, lost: 20, pathMtu: 0 }, pod: null },
    /^fatal: .*doesn't carry anything.* on 8472\/udp/,
  ],
  [{ overlay: { ...HEALTHY, pathMtu: 1_350 } }, /^fatal: packets above 1350 .*node interface to 1400/],
  [{ pod: false }, /^fatal: .*doesn't pass it on to its pods/],
])('reports a problem once for all source hosts that hit it: %j', (change, pattern) => {
  expect(findingsFor(change)).toEqual([expect.stringMatching(pattern)])
})

it('a two-way pod network failure is attributed to the one host that is cut off', () => {
  const overlay = { ...HEALTHY, lost: 20, pathMtu: 0 }
  const path = { from: '', to: '', ports: [], rttUs: 1, underlay: null, overlay, pod: null }
  const probed = ['ac', 'bc', 'ca', 'cb'].map((pair) => ({
    from: endpoint(pair.charAt(0)),
    to: endpoint(pair.charAt(1)),
    path,
  }))
  expect(
    findNetworkPathProblems(buildSpec(), probed).map(({ said: message }) => formatMessage(message)),
  ).toEqual([expect.stringContaining('from a, b to c and back')])
})
