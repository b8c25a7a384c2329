import type { Role } from '@drover/protocol'

/**
 * k3s certificate paths, relative to its data folder: the leaf certificates that it renews at startup, and
 * the cluster's CAs.
 */
export type CertificateFiles = { readonly leaves: readonly string[]; readonly authorities: readonly string[] }

const NODE_CERTIFICATES = [
  'client-kubelet',
  'serving-kubelet',
  'client-kube-proxy',
  'client-k3s-controller',
].map((name) => `agent/${name}.crt`)
const serverCertificatePaths = (names: readonly string[]): readonly string[] =>
  names.map((name) => `server/tls/${name}.crt`)

/**
 * The certificate files for each role. They are listed explicitly because former servers and long-upgraded
 * hosts also have stale, unused certificates.
 */
export const CERTIFICATE_FILES: Readonly<Record<Role, CertificateFiles>> = {
  agent: { leaves: NODE_CERTIFICATES, authorities: [] },
  server: {
    leaves: [
      ...serverCertificatePaths([
        'client-admin',
        'client-supervisor',
        'client-controller',
        'client-scheduler',
        'client-kube-apiserver',
        'client-k3s-cloud-controller',
        'client-auth-proxy',
        'serving-kube-apiserver',
        'etcd/client',
        'etcd/server-client',
        'etcd/peer-server-client',
      ]),
      ...NODE_CERTIFICATES,
    ],
    authorities: serverCertificatePaths([
      'server-ca',
      'client-ca',
      'request-header-ca',
      'etcd/server-ca',
      'etcd/peer-ca',
    ]),
  },
}
