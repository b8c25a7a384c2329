import type { PlanInput } from '@drover/protocol'
import { presentOf } from './held.ts'
import type { RotationKind } from './rotation-kind.ts'

/** Which certificates k3s has to work with: new ones also with each new CA that the datastore has. */
export const wantedCertificates = (input: PlanInput): number =>
  (input.settled.rotated?.certificates ?? 0) +
  (input.settled.rotated?.ca === undefined ? 0 : presentOf(input, 'ca'))

/** The certificates that k3s on each host works with, and their keys: it gets new ones by a restart. */
export const certificates: RotationKind = {
  name: 'rotation.certificates',
  isBehind: (input, { own: { k3s } }) =>
    k3s?.wasActive === true && k3s.certificates !== undefined && k3s.certificates < wantedCertificates(input),
  roles: ['server', 'agent'],
}
