// The commands that a kubeconfig with failover runs.
import type { CliCommand } from '../command.ts'
import { printCredential } from '../direct/credential.ts'
import { startForwarder } from '../direct/forwarder.ts'

/** `drover __credential FOLDER USER` */
export const credential: CliCommand = (command, io) => {
  command
    .arguments('<folder> <user>')
    .action((folder: string, user: string) => printCredential(io, folder, user))
}

/** `drover __forward FOLDER` */
export const forward: CliCommand = (command, io) => {
  command.argument('<folder>').action(async (folder: string) => {
    const { ended, stop } = await startForwarder(folder, io.now)
    process.once('SIGTERM', stop)
    await ended
  })
}
