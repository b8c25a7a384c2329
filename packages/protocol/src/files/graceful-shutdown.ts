// The settings of the kubelet's graceful node shutdown, which delays a poweroff through logind.
import { SHUTDOWN_KUBELET_FILE } from '../k3s/paths.ts'
import { componentConfigFolderOf } from './destination.ts'

export const SHUTDOWN_KUBELET_PATH = `${componentConfigFolderOf({})}/kubelet.conf.d/${SHUTDOWN_KUBELET_FILE}`

/** The priority of `longhorn-critical`, and the highest that a PriorityClass of a user can have. */
const STORAGE_PRIORITY = 1_000_000_000

/**
 * Critical pods stop last, and get a quarter of the time. With `storageStopsLast`, so do Longhorn's, which
 * aren't critical to the kubelet.
 */
export const renderShutdownKubeletConfig = (seconds: number, storageStopsLast = false): string => {
  const last = Math.ceil(seconds / 4)
  const periods = storageStopsLast
    ? `shutdownGracePeriodByPodPriority:
- { priority: 0, shutdownGracePeriodSeconds: ${String(seconds - last)} }
- { priority: ${String(STORAGE_PRIORITY)}, shutdownGracePeriodSeconds: ${String(last)} }`
    : `shutdownGracePeriod: ${String(seconds)}s
shutdownGracePeriodCriticalPods: ${String(last)}s`
  return `apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n${periods}\n`
}

export const shutdownSecondsIn = (kubeletConfig: string): string | undefined => {
  const periods = [...kubeletConfig.matchAll(/shutdownGracePeriod(?:Seconds)?: (\d+)/g)]
  return periods.length === 0 ? undefined : String(periods.reduce((sum, [, time]) => sum + Number(time), 0))
}
