import { DroverError } from '@drover/protocol'
import { unusable } from './target-store.ts'

const DROP_INS = '/etc/systemd/system/drover-coordinator.service.d'

/** The service's sandbox makes everything but its data directory read-only. */
const allowWritesCommand = (root: string): string =>
  [
    `sudo mkdir -p ${DROP_INS}`,
    `printf '[Service]\\nReadWritePaths="-${root}"\\n' | sudo tee -a ${DROP_INS}/backup-targets.conf`,
    'sudo systemctl daemon-reload',
    'sudo systemctl restart drover-coordinator',
  ].join(' && ')

/** Names the cause of a failed file operation in a target's folder. */
export const folderErrorOf = (error: unknown, root: string): DroverError => {
  if (error instanceof DroverError) return error
  const { code = '', message } = error as NodeJS.ErrnoException
  if (['ENOSPC', 'EDQUOT'].includes(code)) return unusable(`${root} is full: free space there`)
  if (code === 'EROFS')
    return unusable(
      `${root} is read-only for the coordinator. If it is mounted read-write, allow it in the service's sandbox: ${allowWritesCommand(root)}`,
    )
  if (['EACCES', 'EPERM'].includes(code))
    return unusable(
      `the coordinator isn't allowed to use ${root}. Choose a folder outside /home and /root, and run: sudo chown -R drover: '${root}'`,
    )
  return new DroverError('target.unreachable', `${root} can't be used: ${message}`)
}
