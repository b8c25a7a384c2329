import { say } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { expect, it } from 'vitest'
import { type Listening, readPath, throughout } from './read-path.ts'

const FLOW = { sent: 20, lost: 20, mtu: 1_450, pathMtu: 0 }
const PORTS = [
  { proto: 'tcp', port: 6_443 },
  { proto: 'udp', port: 8_472 },
] as const
const THERE: Listening = {
  ports: [...PORTS],
  hasTunnel: true,
  overlay: { ip: '10.42.1.0', port: 4_000 },
  pod: '10.42.1.2',
}
const GONE: Listening = { ports: [], hasTunnel: false, overlay: null, pod: null }

const read = (outcome: 'refused' | 'timeout' | 'unreachable', far: Listening) =>
  readPath(
    { host: hostIdOf('far'), ports: [outcome, outcome], rttUs: 1, underlay: FLOW, overlay: FLOW, pod: false },
    PORTS.map((port) => ({ ...port, why: say('port.api') })),
    far,
  )

it.each([
  ['refused', 'closed'],
  ['unreachable', 'closed'],
  ['timeout', 'silent'],
] as const)('takes a port where something listens, and that is %s, for %s', (outcome, state) => {
  expect(read(outcome, throughout(THERE, THERE))).toMatchObject({
    ports: [{ state }, { state }],
    overlay: FLOW,
    pod: false,
  })
})

it('blames the network for nothing where the far end stopped answering meanwhile', () => {
  expect(read('refused', throughout(THERE, GONE))).toMatchObject({
    ports: [{ state: 'reached' }],
    underlay: null,
    overlay: null,
    pod: null,
  })
})
