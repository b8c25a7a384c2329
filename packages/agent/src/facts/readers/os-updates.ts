import { MAX_REBOOT_REASON_LENGTH, MAX_REBOOT_REASONS } from '@drover/protocol/maintenance'
import { truncateText } from '../../core/text.ts'
import { hasReplacedLibc, kernelRebootReason, markerRebootReasons } from '../../core/linux/reboot-reasons.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import {
  readLastOsUpdate,
  readUpdatingManager,
  REBOOT_MARKER,
  REBOOT_MARKER_PACKAGES,
} from '../../host/read/packages.ts'
import type { FactReader } from './reader.ts'

type Reasons = Promise<readonly string[]>

const BOOT = absolutePath('/boot')

const readKernelReasons = async ({ files }: HostReader): Reasons => {
  const bootFiles = (await files.list(BOOT)) ?? []
  if (bootFiles.length === 0) return []
  const running = (await files.text(absolutePath('/proc/sys/kernel/osrelease')))?.trim()
  const bootSeconds = /^btime (\d+)$/m.exec((await files.text(absolutePath('/proc/stat'))) ?? '')?.[1]
  if (running === undefined || bootSeconds === undefined) return []
  const changedAt = async (path: string): Promise<number | null> =>
    (await files.stat(absolutePath(path)))?.modifiedMs ?? null
  const reason = kernelRebootReason({
    running,
    bootedAt: Number(bootSeconds) * 1000,
    bootFiles,
    bootFolderChangedAt: (await changedAt(BOOT)) ?? 0,
    runningImageChangedAt: await changedAt(`${BOOT}/vmlinuz-${running}`),
  })
  return reason === null ? [] : [reason]
}

const readMarkerReasons = async ({ files }: HostReader): Reasons =>
  (await files.has(REBOOT_MARKER))
    ? markerRebootReasons((await files.text(REBOOT_MARKER_PACKAGES).catch(() => null)) ?? '')
    : []

/** zypper and transactional-update write the first file, and OSTree the second. Flatcar uses Debian's marker. */
const OTHER_MARKERS = [
  [absolutePath('/run/reboot-needed'), '/run/reboot-needed exists'],
  [absolutePath('/run/ostree/staged-deployment'), 'a new system image is staged'],
] as const

const readOtherMarkerReasons = async ({ files }: HostReader): Reasons =>
  (
    await Promise.all(OTHER_MARKERS.map(async ([path, reason]) => ((await files.has(path)) ? [reason] : [])))
  ).flat()

/**
 * dnf writes no reboot marker, so this checks whether the Drover agent itself still has a replaced glibc
 * mapped.
 */
const readLibcReasons = async ({ files }: HostReader): Reasons =>
  (await files.has(absolutePath('/usr/bin/dnf'))) &&
  hasReplacedLibc((await files.text(absolutePath('/proc/self/maps'))) ?? '')
    ? ['glibc was updated']
    : []

/** Reads from a few files whether the host needs a reboot. A file that can't be read gives no reason. */
export const readRebootPending: FactReader<'rebootPending'> = async (host) => {
  const found = await Promise.all(
    [readKernelReasons, readMarkerReasons, readOtherMarkerReasons, readLibcReasons].map((read) =>
      read(host).catch(() => []),
    ),
  )
  const reasons = [...new Set(found.flat())]
    .slice(0, MAX_REBOOT_REASONS)
    .map((reason) => truncateText(reason, MAX_REBOOT_REASON_LENGTH))
  return reasons.length === 0 ? undefined : { reasons }
}

/** Reads whether Drover can update the host's packages, and the result of its last update. */
export const readOsUpdates: FactReader<'osUpdates'> = async (host) => {
  if ((await readUpdatingManager(host)) === null) return { isUnsupported: true }
  const last = await readLastOsUpdate(host)
  return last === null ? {} : { last }
}
