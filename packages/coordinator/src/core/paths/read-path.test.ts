import { createMessage } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { expect, it } from 'vitest'
import { type ProbeListeners, interpretProbe, stableListeners } from './evaluate-paths.ts'

const FLOW = { sent: 20, lost: 20, mtu: 1_450, pathMtu: 0 }
const PORTS = [
  { proto: 'tcp', port: 6_443 },
  { proto: 'udp', port: 8_472 },
] as const
const THERE: ProbeListeners = {
  ports: [...PORTS],
  hasTunnel: true,
  overlay: { ip: '10.42.1.0', port: 4_000 },
  pod: '10.42.1.2',
}
const GONE: ProbeListeners = { ports: [], hasTunnel: false, overlay: null, pod: null }

const read = (outcome: 'refused' | 'timeout' | 'unreachable', far: ProbeListeners) =>
  interpretProbe(
    { host: hostIdOf('far'), ports: [outcome, outcome], rttUs: 1, underlay: FLOW, overlay: FLOW, pod: false },
    PORTS.map((port) => ({ ...port, why: createMessage('port.api') })),
    far,
  )

it.each([
  ['refused', 'closed'],
  ['unreachable', 'closed'],
  ['timeout', 'silent'],
] as const)('maps the result %s on a listening port to the state %s', (outcome, state) => {
  expect(read(outcome, stableListeners(THERE, THERE))).toMatchObject({
    ports: [{ state }, { state }],
    overlay: FLOW,
    pod: false,
  })
})

it('reports no network problem when the target stopped listening during the probe', () => {
  expect(read('refused', stableListeners(THERE, GONE))).toMatchObject({
    ports: [{ state: 'reached' }],
    underlay: null,
    overlay: null,
    pod: null,
  })
})
