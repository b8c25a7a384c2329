import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { parseDurationMinutes } from '../input/arguments.ts'
import { printResult } from '../output.ts'

type Options = { readonly wall?: boolean; readonly for?: string; readonly qr?: boolean }

const MAX_SESSION_MINUTES = 30 * 1440

const lifetimeOf = (text: string | undefined): { readonly forMinutes?: number } => {
  if (text === undefined) return {}
  const forMinutes = parseDurationMinutes(text)
  if (forMinutes > MAX_SESSION_MINUTES)
    throw new CliError(2, `--for ${text}: a session lasts 30 days at most`)
  return { forMinutes }
}

/**
 * The colours are fixed, because a light terminal would invert the QR code, and some cameras can't read an
 * inverted code.
 */
const renderQrCode = async (url: string): Promise<string> => {
  const { renderUnicodeCompact } = await import('uqr')
  return renderUnicodeCompact(url, { border: 2 }).replaceAll(/^.+$/gm, '\u001B[97;40m$&\u001B[0m')
}

/** `drover open [--wall] [--for TIME] [--qr]` */
export const open: CliCommand = (command, io) => {
  command
    .description('print a link that signs a browser in to the web page, with the permissions of your token')
    .option('--wall', 'for a wall display: read-only, with no idle timeout')
    .option('--for <time>', 'stay signed in this long, with no idle timeout: 8h, 7d, up to 30d')
    .option('--qr', 'also show the link as a QR code, for a phone')
    .addHelpText('after', '\nExample: drover open --for 7d --qr')
    .action(async ({ wall = false, for: lifetime, qr }: Options) => {
      const link = await io.client().call('session.link', { body: { wall, ...lifetimeOf(lifetime) } })
      const url = link.trustedUrl ?? `${io.profile().url}/sign-in${new URL(link.url).hash}`
      printResult(io, { ...link, url }, `${url}\n`)
      if (io.json !== undefined) return
      if (qr === true) io.err(`\n${await renderQrCode(url)}\n`)
      if (link.trustedUrl !== undefined) return io.err('\nThis link works once, and only for a short time.\n')
      io.err(
        `\nOpen this link within five minutes; it works once. Your browser will warn of the coordinator's certificate:\naccept it only if its SHA-256 fingerprint is\n${link.fingerprint}\n`,
      )
    })
}
