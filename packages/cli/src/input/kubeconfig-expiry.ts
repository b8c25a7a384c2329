import { X509Certificate } from 'node:crypto'

/** Returns when the client certificate in a kubeconfig expires (Unix time in ms), or null if there is none. */
export const kubeconfigExpiresAt = (text: string): number | null => {
  const [, encoded] = /^ *client-certificate-data: (\S+)$/m.exec(text) ?? []
  if (encoded === undefined) return null
  try {
    return Date.parse(new X509Certificate(Buffer.from(encoded, 'base64')).validTo)
  } catch {
    return null
  }
}
