import { API_PORT, ETCD_PORTS, type Role } from '@drover/protocol'

/** The TCP ports that each k3s role binds at startup. k3s fails if one is already in use. */
const PORTS: Readonly<Record<Role, readonly number[]>> = {
  server: [API_PORT, 6444, 10248, 10249, 10250, 10256, 10257, 10258, 10259],
  agent: [6444, 10248, 10249, 10250, 10256],
}

/** A server runs embedded etcd if it initializes or joins a multi-server cluster. */
const runsEtcd = (role: Role, keys: readonly string[]): boolean =>
  role === 'server' && (keys.includes('cluster-init') || keys.includes('server'))

/**
 * Returns the default ports that a k3s role needs, given its config keys. Ports that the config overrides are
 * omitted.
 */
export const requiredK3sPorts = (role: Role, configKeys: readonly string[]): readonly number[] => {
  const moved = (port: number): boolean =>
    (port === API_PORT && configKeys.includes('https-listen-port')) ||
    (port === 6444 && ['lb-server-port', 'apiserver-port'].some((key) => configKeys.includes(key)))
  return [
    ...PORTS[role].filter((port) => !moved(port)),
    ...(runsEtcd(role, configKeys) ? Object.values(ETCD_PORTS) : []),
  ]
}
