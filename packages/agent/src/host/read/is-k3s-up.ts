import type { Role } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import type { UnitState } from '../units.ts'
import { FLANNEL_SUBNET_ENV, isFlannelOff } from './flannel-off.ts'

/**
 * Returns true if a host's k3s is up. A k3s agent also counts as up once its kubelet is healthy and flannel
 * has a subnet or is off. Its unit stays `activating` until the network policy controller sees a Ready
 * heartbeat newer than its own start, which takes up to five minutes, or until another CNI is installed.
 */
export const isK3sUp = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> => {
  if (unit.active === 'active') return true
  if (role === 'server' || unit.active !== 'activating' || unit.sub !== 'start') return false
  if (!(await host.files.has(FLANNEL_SUBNET_ENV)) && !(await isFlannelOff(host))) return false
  return host.kube.isKubeletHealthy()
}
