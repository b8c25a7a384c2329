import { X509Certificate } from 'node:crypto'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it } from 'vitest'
import { kubeconfigExpiresAt } from '../kubeconfig/fetch-kubeconfig.ts'

it("kubeconfigExpiresAt returns the client certificate's expiry, or null without a valid certificate", async () => {
  const { cert } = await certificatePair()
  const text = `users:\n- user:\n    client-certificate-data: ${Buffer.from(cert).toString('base64')}\n`
  expect(kubeconfigExpiresAt(text)).toBe(Date.parse(new X509Certificate(cert).validTo))
  expect(kubeconfigExpiresAt('kind: Config\n')).toBeNull()
  expect(kubeconfigExpiresAt('    client-certificate-data: e30=\n')).toBeNull()
})
