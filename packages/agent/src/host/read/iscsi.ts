import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

export const INITIATOR_FILE = absolutePath('/etc/iscsi/initiatorname.iscsi')

/** Reads the name by which iSCSI targets tell this host from others, or returns null if it has none. */
export const readInitiatorName = async ({ files }: Pick<HostReader, 'files'>): Promise<string | null> =>
  /^\s*InitiatorName=(\S{1,223})\s*$/m.exec((await files.text(INITIATOR_FILE)) ?? '')?.[1] ?? null

/** True if the host is logged in to an iSCSI target, which may admit it only by its name. */
export const hasIscsiSessions = async ({ files }: HostReader): Promise<boolean> =>
  ((await files.list(absolutePath('/sys/class/iscsi_session'))) ?? []).length > 0
