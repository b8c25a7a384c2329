import { type K3sConfig, parseProxy, type Proxies, shownProxy } from '@drover/protocol'
import { OURS } from './unit.ts'

/** The ranges and domains of nodes, pods and services. Registries there are reached without the proxy. */
const INSIDE = '127.0.0.0/8 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7 .svc .cluster.local'

/**
 * Renders the environment that makes k3s's containerd pull images through the host's proxies. The CONTAINERD_
 * prefix keeps k3s itself from using them, because servers and kubelets must connect directly.
 */
export const renderProxyEnv = ({ http, https, except }: Proxies, config: K3sConfig): string => {
  const own = ['cluster-cidr', 'service-cidr', 'node-ip'].flatMap((key) => config[key] ?? [])
  const direct = `${except} ${INSIDE} ${own.join(' ')}`.split(/[\s,]+/).filter((entry) => entry !== '')
  const lines = [
    ...(http === '' ? [] : [`CONTAINERD_HTTP_PROXY=${whole(http)}`]),
    ...(https === '' ? [] : [`CONTAINERD_HTTPS_PROXY=${whole(https)}`]),
    `CONTAINERD_NO_PROXY=${[...new Set(direct)].join(',')}`,
  ]
  return [OURS, ...(http === '' && https === '' ? [] : lines), ''].join('\n')
}

/** Makes the proxy's scheme and port explicit, because Go's defaults differ from curl's. */
const whole = (text: string): string => {
  const proxy = parseProxy(text)
  if (proxy === null) return text
  const [, login = ''] = /^(?:https?:\/\/)?(.*@)?/i.exec(text) ?? []
  return shownProxy(proxy).replace('//', () => `//${login}`)
}
