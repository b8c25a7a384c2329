import { existsSync, realpathSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { completeHttpsUrl } from '@drover/protocol'
import { writeFileDurably } from '@drover/protocol/node'
import { formatUtcDate } from '@drover/protocol/summary'
import { type DataDir, readSettings } from '../../system/data-dir.ts'
import { loadWebCertificate } from '../../api/web-tls/load-certificate.ts'
import { HIDDEN_FROM_SERVICE, readableCopyFix } from '../../api/web-tls/read-pem-file.ts'
import {
  readWebTlsSettings,
  SET_UP_COMMAND,
  type WebTlsSettings,
  WebTlsSettingsSchema,
  webTlsSettingsPath,
} from '../../api/web-tls/settings.ts'
import { WebTlsError } from '../../api/web-tls/web-tls-error.ts'
import { ARGUMENT_PARSERS, parseListenAddress, refuseCommand } from './arguments.ts'
import { runAsOwnerOf, runAsOwnerOfAsync } from './data-dir-access.ts'
import type { DatabaseCommandContext } from './init.ts'

type Arguments = ReturnType<(typeof ARGUMENT_PARSERS)['web-tls']>

const DEFAULT_PORT = 9_443
const SERVICE_DATA_DIR = '/var/lib/drover-coordinator'

/** Completes a bare name with the default port. A URL without a port means 443, as it does in a browser. */
const parseUrl = (text: string): URL => {
  const url = URL.parse(completeHttpsUrl(text, DEFAULT_PORT))
  return url?.protocol === 'https:' && url.href === `${url.origin}/`
    ? url
    : refuseCommand("--url isn't an address such as https://drover.example.org:9443")
}

const settingsFrom = (dataDir: DataDir, { url, cert, key, listen }: Arguments): WebTlsSettings => {
  if (url === undefined || cert === undefined || key === undefined)
    return refuseCommand(`it needs all of --url, --cert and --key: ${SET_UP_COMMAND}`)
  const { origin, port, hostname } = parseUrl(url)
  const main = readSettings(dataDir).listen
  const example = `--url https://${hostname}:${String(DEFAULT_PORT)}`
  if (listen === undefined && Number(port) < 1_024)
    refuseCommand(
      `the coordinator can't listen on a port below 1024. Use ${example}, or forward the port and add --listen 0.0.0.0:${String(DEFAULT_PORT)}`,
    )
  const address = listen === undefined ? { host: main.host, port: Number(port) } : parseListenAddress(listen)
  if (address.port === main.port)
    refuseCommand(
      `hosts and the CLI need the coordinator's own key on port ${String(main.port)}, so browsers need another port, such as ${example}`,
    )
  const parsed = WebTlsSettingsSchema.safeParse({
    url: origin,
    listen: address,
    cert: resolve(cert),
    key: resolve(key),
  })
  return parsed.data ?? refuseCommand("--listen isn't an address and port such as 0.0.0.0:9443")
}

/** This command runs outside the service's sandbox, so it would read files that the service can't see. */
const checkVisibleToService = (dataDir: DataDir, { cert, key }: WebTlsSettings): void => {
  const isService = dataDir.root === SERVICE_DATA_DIR && existsSync('/run/systemd/system')
  const isHidden = (path: string): boolean =>
    existsSync(path) && [path, realpathSync(path)].some((one) => HIDDEN_FROM_SERVICE.test(one))
  const hidden = isService ? [cert, key].find(isHidden) : undefined
  if (hidden !== undefined)
    throw new WebTlsError(`the service's sandbox hides ${hidden} from it`, readableCopyFix(hidden))
}

/** Checks the files as the coordinator's user, and returns the date on which the certificate expires. */
const checkFiles = async (
  { dataDir, now }: DatabaseCommandContext,
  settings: WebTlsSettings,
): Promise<string> => {
  checkVisibleToService(dataDir, settings)
  const { expiresAt } = await runAsOwnerOfAsync(dataDir.root, () => loadWebCertificate(settings, now))
  return formatUtcDate(expiresAt)
}

const describeCurrent = async (target: DatabaseCommandContext): Promise<string> => {
  const settings = await readWebTlsSettings(target.dataDir)
  if (settings === null)
    return `Browsers get the coordinator's self-signed certificate. To use your own: ${SET_UP_COMMAND}`
  return `${settings.url} is set to use ${settings.cert}, which is valid until ${await checkFiles(target, settings)}.`
}

const configure = async (target: DatabaseCommandContext, options: Arguments): Promise<string> => {
  const { dataDir } = target
  const path = webTlsSettingsPath(dataDir)
  if (options.off === true) {
    rmSync(path, { force: true })
    return "Browsers get the coordinator's self-signed certificate again. To sign in: drover open"
  }
  const settings = settingsFrom(dataDir, options)
  const date = await checkFiles(target, settings)
  runAsOwnerOf(dataDir.root, () => writeFileDurably(path, `${JSON.stringify(settings, null, 2)}\n`))
  return `The certificate is valid until ${date}. Within seconds, the running coordinator serves it at ${settings.url}, and it reloads the files when they change.\nOpen port ${String(settings.listen.port)} in your firewall, then sign in: drover open`
}

/** `web-tls`: sets, checks or removes the operator's certificate for browsers. Returns the text to print. */
export const runWebTlsCommand = async (
  argv: readonly string[],
  target: DatabaseCommandContext,
): Promise<string> => {
  const options = ARGUMENT_PARSERS['web-tls'](argv)
  readSettings(target.dataDir)
  try {
    return await (argv.length === 0 ? describeCurrent(target) : configure(target, options))
  } catch (error) {
    if (error instanceof WebTlsError) refuseCommand(`${error.reason}.\nNext: ${error.fix}`)
    throw error
  }
}
