import type { CliCommand } from '../command.ts'
import { outputOption } from '../input/arguments.ts'
import { printResult } from '../output.ts'

/** `drover open [--wall]` */
export const open: CliCommand = (program, io) => {
  program
    .command('open')
    .description('print a link that signs a browser in to the web page, with the permissions of your token')
    .option('--wall', 'for a wall display: read-only, with no idle timeout')
    .addOption(outputOption())
    .addHelpText('after', '\nExample: drover open')
    .action(async ({ wall = false }: { readonly wall?: boolean }) => {
      const link = await io.client().call('session.link', { body: { wall } })
      const url = `${io.profile().url}/sign-in${new URL(link.url).hash}`
      printResult(io, { ...link, url }, `${url}\n`)
      if (io.json !== undefined) return
      io.err(
        `\nOpen this link within a minute; it works once. Your browser will warn of the coordinator's certificate:\naccept it only if its SHA-256 fingerprint is\n${link.fingerprint}\n`,
      )
    })
}
