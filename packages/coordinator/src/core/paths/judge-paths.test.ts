import { type NetworkPath, nextStep, render } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { End } from './choose-paths.ts'
import { judgePaths } from './judge-paths.ts'

const end = (name: string): End => ({ id: hostIdOf(name), name, role: 'agent', ip: '', iface: '' })
const WELL = { sent: 20, lost: 1, mtu: 1_450, pathMtu: 1_450 }
const judged = (change: Partial<NetworkPath>): readonly string[] => {
  const path = { from: '', to: '', ports: [], rttUs: 1, underlay: null, overlay: WELL, pod: true, ...change }
  const probed = ['a', 'b'].map((from) => ({ from: end(from), to: end('c'), path }))
  return judgePaths(buildSpec(), probed).map(
    ({ level, said }) => `${level}: ${render(said)}; ${String(nextStep(said))}`,
  )
}

it("doesn't report a single lost datagram", () => expect(judged({})).toEqual([]))

it.each<[Partial<NetworkPath>, RegExp]>([
  [
    { ports: [{ proto: 'udp', port: 8472, for: 'pods', state: 'silent' }] },
    /^asks: 8472\/udp \(pods\) on c is silent to a, b/,
  ],
  [
    { underlay: { ...WELL, mtu: 1_500, pathMtu: 1_400 } },
    /^asks: .* 1400 bytes .* 1500 \(1450 plus 50 of its own\)/,
  ],
  [{ overlay: { ...WELL, lost: 5 } }, /^asks: 25 % of the packets from a, b to c/],
  [
    { overlay: { ...WELL, lost: 20, pathMtu: 0 }, pod: null },
    /^fatal: .*doesn't carry anything.* on 8472\/udp/,
  ],
  [{ overlay: { ...WELL, pathMtu: 1_350 } }, /^fatal: packets above 1350 .*node interface to 1400/],
  [{ pod: false }, /^fatal: .*doesn't pass it on to its pods/],
])('reports a problem once for all source hosts that hit it: %j', (change, words) => {
  expect(judged(change)).toEqual([expect.stringMatching(words)])
})

it('blames a two-way pod network failure on the one host that is cut off', () => {
  const overlay = { ...WELL, lost: 20, pathMtu: 0 }
  const path = { from: '', to: '', ports: [], rttUs: 1, underlay: null, overlay, pod: null }
  const probed = ['ac', 'bc', 'ca', 'cb'].map((pair) => ({
    from: end(pair.charAt(0)),
    to: end(pair.charAt(1)),
    path,
  }))
  expect(judgePaths(buildSpec(), probed).map(({ said }) => render(said))).toEqual([
    expect.stringContaining('from a, b to c and back'),
  ])
})
