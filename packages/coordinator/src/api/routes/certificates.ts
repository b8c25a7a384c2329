import { certificatesView } from '../../views/certificates.ts'
import type { Handlers } from '../types.ts'

/** Lists the expiry dates of all certificates, including the coordinator's own. */
export const certificateHandlers: Handlers<'certificate'> = {
  'certificate.list': async ({ state, keys }) => certificatesView(state, keys.tlsCertificate),
}
