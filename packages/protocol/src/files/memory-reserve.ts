// The kubelet's settings for `reserveMemory`.
import { MEMORY_KUBELET_FILE } from '../k3s/paths.ts'
import type { MemoryReserve } from '../planner/resolved-config.ts'
import { componentConfigFolderOf } from './destination.ts'

export const MEMORY_KUBELET_PATH = `${componentConfigFolderOf({})}/kubelet.conf.d/${MEMORY_KUBELET_FILE}`

/** k3s's two disk thresholds are repeated, because one threshold can clear the others. */
export const renderMemoryKubeletConfig = (reserve: MemoryReserve, role: 'server' | 'agent'): string =>
  [
    'apiVersion: kubelet.config.k8s.io/v1beta1',
    'kind: KubeletConfiguration',
    ...(reserve[role] === 0 ? [] : ['kubeReserved:', `  memory: ${String(reserve[role])}Mi`]),
    'evictionHard:',
    `  memory.available: ${String(reserve.eviction)}Mi`,
    '  imagefs.available: 5%',
    '  nodefs.available: 5%',
    '',
  ].join('\n')

export const reservedMbIn = (kubeletConfig: string): string | undefined =>
  /^ {2}memory: (\d+)Mi$/m.exec(kubeletConfig)?.[1]
