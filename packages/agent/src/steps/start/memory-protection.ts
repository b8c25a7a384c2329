import { DROVER_LAYOUT } from '@drover/protocol'
import { MEMORY_KUBELET_PATH, reservedMbIn } from '@drover/protocol/files'
import { DROVER_FILE_HEADER } from '../../core/k3s/install/unit.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'

const SLICE_FILE = absolutePath(DROVER_LAYOUT.systemSliceFile)

/**
 * Keeps the kernel from reclaiming the pages of k3s, Drover and the other services, up to the kubelet's
 * reserve. It then kills a pod instead of thrashing. systemd ignores the setting with cgroup v1.
 */
export const syncMemoryProtection = async (host: HostWriter): Promise<void> => {
  const mb = reservedMbIn((await host.files.text(absolutePath(MEMORY_KUBELET_PATH))) ?? '')
  const wanted = mb === undefined ? null : `${DROVER_FILE_HEADER}\n[Slice]\nMemoryMin=${mb}M\n`
  if ((await host.files.text(SLICE_FILE)) === wanted) return
  await (wanted === null ? host.files.remove(SLICE_FILE) : host.files.write(SLICE_FILE, wanted, 0o644))
  await host.units.reload()
}
