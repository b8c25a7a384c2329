import type { Role } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import type { UnitState } from '../units.ts'
import { absolutePath } from '../path.ts'

const FLANNEL = absolutePath('/run/flannel/subnet.env')

/**
 * Returns true if a host's k3s is up. A k3s agent also counts as up once its kubelet is healthy and flannel
 * has a subnet, because its unit can stay `activating` for five minutes while the Node is Ready. (In v1.36.2,
 * the network policy controller waits for a Ready heartbeat newer than its own start.)
 */
export const isK3sUp = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> => {
  if (unit.active === 'active') return true
  if (role === 'server' || unit.active !== 'activating' || unit.sub !== 'start') return false
  if (!(await host.files.has(FLANNEL))) return false
  return host.kube.isKubeletHealthy()
}
