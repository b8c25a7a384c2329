import type { WebListener } from './listener.ts'
import type { Task } from '../../fleet/task.ts'

/** It polls, because file watches miss renewals that replace a link or a mounted folder. */
export const createWebTlsTask = ({ reload }: WebListener): Task => ({
  name: 'reload-web-tls',
  summary: 'Loads the certificate for browsers when its files or settings change',
  everyMs: 5_000,
  atStart: true,
  run: reload,
})
