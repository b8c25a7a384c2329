import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { type ApiTokenResponse, completeHttpsUrl, hasPermission, tryParseJson } from '@drover/protocol'
import { BIN_FOLDERS } from '@drover/protocol/systems'
import * as z from 'zod'
import { createRecoveryKey, RECOVERY_KEY_FILE_OPTION } from '../actions/create-recovery-key.ts'
import { CliError } from '../cli-error.ts'
import { type Client, createClient } from '../client/client.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { renewEverydayKubeconfigs } from '../direct/everyday-kubeconfig.ts'
import { overrideIo } from '../override-io.ts'
import { formatWhoAmI } from '../queries/current-token.ts'
import { contextNotice, type Profile, profilePath, writeProfile } from '../client/profile.ts'
import { printResult } from '../output.ts'
import { readOptionFile } from '../input/read-text.ts'
import { waitFor } from '../client/wait-for.ts'

const COORDINATOR_BINARIES = BIN_FOLDERS.map((folder) => `${folder}/drover-coordinator`)
const COORDINATOR_UNIT_FILE = '/etc/systemd/system/drover-coordinator.service'
/**
 * A file that only the deb and rpm packages install. Their `drover-coordinator` command sets up the service
 * at the first `init`.
 */
const PACKAGE_MARK = '/usr/lib/drover/PACKAGE'
const PACKAGED_BINARY = '/usr/bin/drover-coordinator'
const STARTUP_TIMEOUT_MS = 120_000
const CredentialsSchema = z.object({
  url: z.string(),
  pin: z.string(),
  key: z.string(),
  fingerprint: z.string(),
  token: z.string(),
})

type InitOptions = {
  readonly advertise: readonly string[]
  readonly listen?: string
  readonly recoveryKeyFile?: string
  readonly databaseUrlFile?: string
}

const collect = (text: string, before: readonly string[]): readonly string[] => {
  const url = completeHttpsUrl(text)
  const isGood =
    url.length <= 256 &&
    /^https:\/\/(?:\[[0-9a-fA-F:]+\]|[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?)(?::[0-9]{1,5})?$/.test(url) &&
    URL.canParse(url)
  if (!isGood)
    throw new CliError(
      2,
      `--advertise ${JSON.stringify(text.slice(0, 100))} isn't an address such as https://10.0.0.1:8443`,
    )
  // The coordinator completes a bare address itself, with the port of --listen.
  return [...before, text]
}

/**
 * `drover init --advertise URL…`: creates the keys, the first API token, the profile and a recovery key. Runs
 * on the coordinator's machine.
 */
export const init: CliCommand = (command, io) => {
  command
    .description('set up the coordinator on this machine and create your profile; safe to run again')
    .option(
      '--advertise <url>',
      'address at which hosts can reach this machine: ADDRESS, or https://ADDRESS:8443; can be repeated',
      collect,
      [],
    )
    .option(
      '--listen <address>',
      'address and port to listen on (default 0.0.0.0:8443; [::]:8443 where --advertise has an IPv6 address)',
    )
    .option(
      '--database-url-file <file>',
      'use PostgreSQL instead of SQLite: a file with its postgres:// URL, or - for standard input',
    )
    .option(...RECOVERY_KEY_FILE_OPTION)
    .addHelpText('after', '\nExample: sudo drover init --advertise 10.0.0.11')
    .hook('preAction', () => {
      if (command.opts<InitOptions>().advertise.length === 0)
        throw new CliError(
          2,
          'at which address can hosts reach this machine? Add --advertise https://ADDRESS:8443',
        )
    })
    .action(async (options: InitOptions) => {
      const isPackaged = existsSync(PACKAGE_MARK)
      const binary = isPackaged ? PACKAGED_BINARY : COORDINATOR_BINARIES.find((file) => existsSync(file))
      if (binary === undefined || !(isPackaged || existsSync(COORDINATOR_UNIT_FILE)))
        throw new CliError(1, "the coordinator isn't installed on this machine", {
          remedy:
            'Run `sudo drover-coordinator install`, or ./install-coordinator.sh in the unpacked archive. On any other machine, use drover login.',
        })
      if (process.getuid?.() !== 0)
        throw new CliError(1, 'this command needs root', {
          remedy: `Run it with sudo: sudo drover init --advertise ${options.advertise[0] ?? 'https://ADDRESS:8443'}`,
        })
      const databaseUrl = await readDatabaseUrl(io, options.databaseUrlFile)
      const output = run(
        binary,
        [
          'init',
          // The key is created below, because the coordinator's user may not be able to write the user's file.
          '--no-recovery-key',
          ...options.advertise.flatMap((url) => ['--advertise', url]),
          ...(options.listen === undefined ? [] : ['--listen', options.listen]),
          ...(databaseUrl === undefined ? [] : ['--database-url-file', '-']),
        ],
        databaseUrl,
      )
      run('systemctl', ['restart', 'drover-coordinator'])
      const credentials = CredentialsSchema.parse(JSON.parse(output))
      await saveProfile(io, credentials, async (client) => {
        const hasKey = (await client.call('recovery-key.list')).length > 0
        if (hasKey) io.out('Your recovery key stays the same. To create another: drover backup key create\n')
        // The key is printed as text even with -o json, because the JSON result contains no secrets.
        else await createRecoveryKey({ ...io, json: undefined }, client, options.recoveryKeyFile)
        io.out('\n')
      })
    })
}

/**
 * `drover login`: writes the profile from the output of `drover token create` or `drover-coordinator
 * recover`, and prints the user's identity. Works on any machine.
 */
export const login: CliCommand = (command, io) => {
  command
    .description('log in with a token from standard input; on a terminal, first show who you are')
    .addHelpText('after', '\nExample: ssh root@coordinator drover-coordinator recover | drover login')
    .action(async () => {
      const isLoggedIn = io.isTerminal && (await printWhoAmI(io))
      const input = io.isTerminal ? ((await io.ask(PASTE_PROMPT)) ?? '') : await io.readInput()
      if (isLoggedIn && input.trim() === '') return
      const credentials = CredentialsSchema.safeParse(extractJson(input))
      if (!credentials.success)
        throw new CliError(2, 'standard input has no login details', {
          remedy:
            'Ask an admin to run drover token create --role ROLE, or run: ssh root@coordinator drover-coordinator recover | drover login',
        })
      await saveProfile(io, credentials.data)
    })
}

const PASTE_PROMPT = 'To log in as someone else, paste the line that you were given; to stay, press Enter: '

/** Prints the identity of the existing profile. Returns false if that profile doesn't work. */
const printWhoAmI = async (io: Io): Promise<boolean> => {
  try {
    const access = await io.client().call('access.own')
    io.out(`${formatWhoAmI(access, io.now())} at ${io.profile().url}.\n`)
    return true
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    io.out(`You aren't logged in: ${error.message}\n`)
    return false
  }
}

const saveProfile = async (
  io: Io,
  credentials: z.infer<typeof CredentialsSchema>,
  beforeNextStep?: (client: Client) => Promise<void>,
): Promise<void> => {
  const given: Profile = {
    version: 1,
    url: credentials.url,
    pin: credentials.pin,
    key: credentials.key,
    token: credentials.token,
  }
  let profile: Profile = { ...given, epoch: await awaitHealth(io, given) }
  const client = createClient(profile, { ...io, onUrlsChange: (next) => void (profile = next) })
  const access = await client.call('access.own')
  writeProfile(profile)
  io.out(
    `The coordinator at ${credentials.url} is up; its key is ${credentials.fingerprint}.\n${formatWhoAmI(access, io.now())}.\nYour profile is in ${profilePath()}.\n${contextNotice()}\n`,
  )
  if (access.role === 'admin')
    await renewEverydayKubeconfigs(overrideIo(io, { client: () => client, profile: () => profile }))
  printResult(io, {
    url: credentials.url,
    fingerprint: credentials.fingerprint,
    profile: profilePath(),
    access,
  })
  await beforeNextStep?.(client)
  io.out(`${nextStepHint(access)}\n`)
}

/**
 * Suggests adding hosts only if the token allows it. A new host belongs to no cluster, so viewers and
 * cluster-scoped tokens can't add one.
 */
const nextStepHint = (access: ApiTokenResponse): string =>
  hasPermission(access.role, 'operate') && access.cluster === null
    ? 'Next, create a join command and run it on each new machine:\n  drover join-command --count 2'
    : 'Next, check your clusters:\n  drover status'

/** Waits until the coordinator responds, and returns its start counter (epoch). */
const awaitHealth = (io: Io, profile: Profile): Promise<number> =>
  waitFor(io, {
    what: `the coordinator at ${profile.url}`,
    intervalMs: 250,
    poll: async () => (await createClient(profile, io).call('health.read')).epoch,
    limitMs: STARTUP_TIMEOUT_MS,
    // It has usually just been started.
    onOutage: () => undefined,
  })

/**
 * Reads the database URL. The URL is passed to the coordinator on standard input, because the coordinator's
 * user may not be able to read the file.
 */
const readDatabaseUrl = async (io: Io, file: string | undefined): Promise<string | undefined> => {
  if (file === undefined) return undefined
  if (file.includes('://'))
    throw new CliError(
      2,
      '--database-url-file takes a file, because other users can see a URL in the list of processes',
    )
  return file === '-' ? io.readInput() : readOptionFile(file)
}

const run = (command: string, args: readonly string[], input: string | Buffer = ''): string => {
  const done = spawnSync(command, [...args], { encoding: 'utf8', input })
  if (done.status === 0) return done.stdout
  throw new CliError(1, `${command} ${args[0] ?? ''} failed: ${done.error?.message ?? done.stderr.trim()}`)
}

/** Extracts the JSON object from the input, because users may paste the entire command around it. */
const extractJson = (text: string): unknown => {
  const json = tryParseJson(text.slice(text.indexOf('{'), text.lastIndexOf('}') + 1))
  if (json !== null || !text.includes('{')) return json
  throw new CliError(2, "the login details aren't valid JSON", {
    remedy:
      'Chat and mail programs change quotes and spaces, and break long lines. Have them sent as a file, and run: drover login < FILE',
  })
}
