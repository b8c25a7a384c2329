import type { Command } from 'commander'
import { printCredential } from '../direct/credential.ts'
import { startForwarder } from '../direct/forwarder.ts'
import type { Io } from '../io.ts'

/** `drover __credential FOLDER USER` and `drover __forward FOLDER`, which a kubeconfig with failover runs. */
export const addKubectlPluginCommands = (program: Command, io: Io): void => {
  program
    .command('__credential', { hidden: true })
    .arguments('<folder> <user>')
    .action((folder: string, user: string) => printCredential(io, folder, user))
  program
    .command('__forward', { hidden: true })
    .argument('<folder>')
    .action(async (folder: string) => {
      const { ended, stop } = await startForwarder(folder, io.now)
      process.once('SIGTERM', stop)
      await ended
    })
}
