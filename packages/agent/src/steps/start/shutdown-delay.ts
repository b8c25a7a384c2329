import { DROVER_LAYOUT } from '@drover/protocol'
import { SHUTDOWN_KUBELET_PATH, shutdownSecondsIn } from '@drover/protocol/files'
import { DROVER_FILE_HEADER } from '../../core/k3s/install/unit.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'

const LOGIND_FILE = absolutePath(DROVER_LAYOUT.logindFile)

/**
 * Lets logind delay a shutdown for the kubelet's graceful shutdown period. The kubelet writes its own logind
 * drop-in, but the drop-in from unattended-upgrades would override it. No reload is needed here, because the
 * kubelet reloads logind when it starts.
 */
export const syncShutdownDelay = async (host: HostWriter): Promise<void> => {
  const seconds = shutdownSecondsIn((await host.files.text(absolutePath(SHUTDOWN_KUBELET_PATH))) ?? '')
  const wanted =
    seconds === undefined ? null : `${DROVER_FILE_HEADER}\n[Login]\nInhibitDelayMaxSec=${seconds}\n`
  if ((await host.files.text(LOGIND_FILE)) === wanted) return
  await (wanted === null ? host.files.remove(LOGIND_FILE) : host.files.write(LOGIND_FILE, wanted, 0o644))
}
