// The settings of the kubelet's graceful node shutdown, which delays a poweroff through logind.
import { SHUTDOWN_KUBELET_FILE } from '../k3s/paths.ts'
import { componentConfigFolderOf } from './destination.ts'

export const SHUTDOWN_KUBELET_PATH = `${componentConfigFolderOf({})}/kubelet.conf.d/${SHUTDOWN_KUBELET_FILE}`

/** Critical pods, such as storage drivers, stop last, and get a quarter of the time. */
export const renderShutdownKubeletConfig = (
  seconds: number,
): string => `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
shutdownGracePeriod: ${String(seconds)}s
shutdownGracePeriodCriticalPods: ${String(Math.ceil(seconds / 4))}s
`

export const shutdownSecondsIn = (kubeletConfig: string): string | undefined =>
  /^shutdownGracePeriod: (\d+)s$/m.exec(kubeletConfig)?.[1]
