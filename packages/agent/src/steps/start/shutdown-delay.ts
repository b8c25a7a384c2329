import { DROVER_LAYOUT } from '@drover/protocol'
import { SHUTDOWN_KUBELET_PATH, shutdownSecondsIn } from '@drover/protocol/files'
import { DROVER_FILE_HEADER } from '../../core/k3s/install/unit.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'

const LOGIND_FILE = absolutePath(DROVER_LAYOUT.logindFile)

/**
 * Lets logind delay a shutdown as long as the kubelet is set to. The kubelet reloads logind when it starts,
 * and writes a drop-in of its own, but that of unattended-upgrades would override it.
 */
export const syncShutdownDelay = async (host: HostWriter): Promise<void> => {
  const seconds = shutdownSecondsIn((await host.files.text(absolutePath(SHUTDOWN_KUBELET_PATH))) ?? '')
  const wanted =
    seconds === undefined ? null : `${DROVER_FILE_HEADER}\n[Login]\nInhibitDelayMaxSec=${seconds}\n`
  if ((await host.files.text(LOGIND_FILE)) === wanted) return
  await (wanted === null ? host.files.remove(LOGIND_FILE) : host.files.write(LOGIND_FILE, wanted, 0o644))
}
