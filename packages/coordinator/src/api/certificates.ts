import { showCertificates } from '../show/certificates.ts'
import type { Handlers } from './types.ts'

/** Lists the expiry dates of all certificates, including the coordinator's own. */
export const certificates: Handlers<'certificate'> = {
  'certificate.list': async ({ world, keys }) => showCertificates(world, keys.tlsCertificate),
}
