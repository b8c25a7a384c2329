import type { PlannerInput } from '@drover/protocol'
import { currentCredentialGeneration } from './rotated-credentials.ts'
import type { RotationKind } from './rotation-kind.ts'

/**
 * Returns the certificate generation (a rotation counter) that k3s should use. It rises with each certificate
 * rotation and each new CA in the datastore.
 */
export const desiredCertificateGeneration = (input: PlannerInput): number =>
  (input.resolved.rotated?.certificates ?? 0) +
  (input.resolved.rotated?.ca === undefined ? 0 : currentCredentialGeneration(input, 'ca'))

/** Rotation of each host's k3s certificates and their keys. A host gets new ones by restarting k3s. */
export const certificateRotation: RotationKind = {
  name: 'rotation.certificates',
  isBehind: (input, { own: { k3s } }) =>
    k3s?.wasActive === true &&
    k3s.certificates !== undefined &&
    k3s.certificates < desiredCertificateGeneration(input),
  roles: ['server', 'agent'],
}
