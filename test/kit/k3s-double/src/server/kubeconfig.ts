import { chmodSync } from 'node:fs'
import type { K3sOptions } from '../config/options.ts'
import { readText, writeAtomically } from '../files.ts'
import { withPort } from '../../../etcd-model/member.ts'
import { loopbackOf } from '../kubelet/addresses.ts'
import type { FakeK3sContext } from '../context.ts'

const encoded = (text: string): string => Buffer.from(text).toString('base64')

/** Renders an admin kubeconfig with the same structure and key order as k3s. */
export function renderKubeconfig(from: { url: string; ca: string; cert: string; key: string }): string {
  return `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${encoded(from.ca)}
    server: ${from.url}
  name: default
contexts:
- context:
    cluster: default
    user: default
  name: default
current-context: default
kind: Config
users:
- name: default
  user:
    client-certificate-data: ${encoded(from.cert)}
    client-key-data: ${encoded(from.key)}
`
}

/** Writes `k3s.yaml` (0600, or `write-kubeconfig-mode`) or the file that `write-kubeconfig` names. */
export function writeKubeconfig(context: FakeK3sContext, options: K3sOptions, nodeIp: string): void {
  const read = (name: string): string => readText(`${context.paths.tls}/${name}`) ?? ''
  const file = options.one('write-kubeconfig') ?? context.paths.kubeconfig
  const mode = Number.parseInt(options.one('write-kubeconfig-mode') ?? '600', 8)
  writeAtomically(
    file,
    renderKubeconfig({
      url: `https://${withPort(loopbackOf(nodeIp), 6443)}`,
      ca: read('server-ca.crt'),
      cert: read('client-admin.crt'),
      key: read('client-admin.key'),
    }),
    mode,
  )
  chmodSync(file, mode)
  context.log('info', `Wrote kubeconfig ${file}`)
  context.log('info', 'Run: k3s kubectl')
}
