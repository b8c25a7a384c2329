import { type K3sConfig, parseProxy, type ProxySettings, formatProxyUrl } from '@drover/protocol'
import { DROVER_FILE_HEADER } from './unit.ts'

/** The ranges and domains of nodes, pods and services. Registries there are reached without the proxy. */
const DEFAULT_NO_PROXY = '127.0.0.0/8 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7 .svc .cluster.local'

/**
 * Renders the environment that makes k3s's containerd pull images through the host's proxies. The CONTAINERD_
 * prefix keeps k3s itself from using them, because servers and kubelets must connect directly.
 */
export const renderProxyEnv = ({ http, https, except }: ProxySettings, config: K3sConfig): string => {
  const own = ['cluster-cidr', 'service-cidr', 'node-ip'].flatMap((key) => config[key] ?? [])
  const direct = `${except} ${DEFAULT_NO_PROXY} ${own.join(' ')}`
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
  const lines = [
    ...(http === '' ? [] : [`CONTAINERD_HTTP_PROXY=${normalizeProxyUrl(http)}`]),
    ...(https === '' ? [] : [`CONTAINERD_HTTPS_PROXY=${normalizeProxyUrl(https)}`]),
    `CONTAINERD_NO_PROXY=${[...new Set(direct)].join(',')}`,
  ]
  return [DROVER_FILE_HEADER, ...(http === '' && https === '' ? [] : lines), ''].join('\n')
}

/** Makes the proxy's scheme and port explicit, because Go's defaults differ from curl's. */
const normalizeProxyUrl = (text: string): string => {
  const proxy = parseProxy(text)
  if (proxy === null) return text
  const [, login = ''] = /^(?:https?:\/\/)?(.*@)?/i.exec(text) ?? []
  return formatProxyUrl(proxy).replace('//', () => `//${login}`)
}
