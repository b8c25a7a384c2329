import {
  type Certificate,
  makeCertificate,
} from '../../../packages/coordinator/src/system/tls-certificate.ts'

/** Creates a coordinator certificate for 127.0.0.1. */
export const makeTestCertificate = (): Promise<Certificate> => makeCertificate({ names: ['127.0.0.1'] })
