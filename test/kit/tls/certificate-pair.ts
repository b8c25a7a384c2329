import { makeCertificate } from '../../../packages/coordinator/src/system/tls-certificate.ts'

/**
 * A fresh key, its self-signed certificate for `names` (both PEM), and the SHA-256 of its public key info in
 * base64.
 */
export const certificatePair = async (
  names = ['127.0.0.1', '::1'],
): Promise<{ key: string; cert: string; pin: string }> => {
  const { keyPem, certificatePem, pin } = await makeCertificate({ names })
  return { key: keyPem, cert: certificatePem, pin: pin.replace(/^sha256\/\//, '') }
}
