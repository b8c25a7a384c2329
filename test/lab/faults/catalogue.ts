import { APPLICATION_FAULTS } from './application-faults.ts'
import { DRIFT_FAULTS } from './drift-faults.ts'
import { ETCD_FAULTS } from './etcd-faults.ts'
import type { Fault } from './fault.ts'
import { HOST_FAULTS } from './host-faults.ts'
import { KUBERNETES_FAULTS } from './kubernetes-faults.ts'
import { NETWORK_FAULTS } from './network-faults.ts'
import { RUNTIME_FAULTS } from './runtime-faults.ts'
import { START_FAULTS } from './start-faults.ts'

/** The most ordinary faults run first, so that a run that is cut short has covered them. */
const FIRST = [
  'k3s-frozen',
  'sqlite-damaged',
  'coredns-image-missing',
  'vxlan-blocked',
  'ip-forwarding-off',
  'node-deleted',
  'unit-disabled',
  'binary-replaced',
  'webhook-dead',
  'config-not-yaml',
  'api-port-taken',
  'server-token-overwritten',
]

const rankOf = ({ name }: Fault): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length)

/** Every fault, in the order in which they run. */
export const FAULTS: readonly Fault[] = [
  ...START_FAULTS,
  ...DRIFT_FAULTS,
  ...NETWORK_FAULTS,
  ...KUBERNETES_FAULTS,
  ...RUNTIME_FAULTS,
  ...APPLICATION_FAULTS,
  ...HOST_FAULTS,
  ...ETCD_FAULTS,
].toSorted((a, b) => rankOf(a) - rankOf(b))

/** Returns the fault of that name. Throws if there is none. */
export const faultNamed = (name: string): Fault => {
  const found = FAULTS.find((fault) => fault.name === name)
  if (found === undefined) throw new Error(`there is no fault "${name}"`)
  return found
}
