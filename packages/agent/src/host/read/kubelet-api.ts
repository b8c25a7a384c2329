import { K3S_LAYOUT, type Role } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import type { KubeIdentity } from '../kube.ts'
import { absolutePath } from '../path.ts'

export const KUBELET_KUBECONFIG = absolutePath(`${K3S_LAYOUT.data}/agent/kubelet.kubeconfig`)

/**
 * Returns where a host's kubelet reaches the API. An agent uses k3s's local load balancer, which
 * `lb-server-port` moves and `disable-apiserver-lb` replaces by a server.
 */
export const readKubeletApiUrl = async (
  { files }: Pick<HostReader, 'files'>,
  role: Role,
): Promise<string> => {
  if (role === 'server') return 'https://127.0.0.1:6443'
  const kubeconfig = (await files.text(KUBELET_KUBECONFIG)) ?? ''
  return /^\s*server: (https:\/\/\S+?)\/?$/m.exec(kubeconfig)?.[1] ?? 'https://127.0.0.1:6444'
}

export const readKubeletIdentity = async (
  host: Pick<HostReader, 'files'>,
  role: Role,
): Promise<KubeIdentity> => {
  const url = URL.parse(await readKubeletApiUrl(host, role))
  return { who: 'kubelet', address: url?.hostname ?? '127.0.0.1', port: Number(url?.port) || 443 }
}
