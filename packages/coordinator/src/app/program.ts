import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DroverError, ERRORS, tryOr } from '@drover/protocol'
import { ARGUMENT_PARSERS } from './commands/arguments.ts'
import { runBackupCommand } from './commands/backup.ts'
import { runExportCommand } from './commands/export.ts'
import { runHealthCommand } from './commands/health.ts'
import {
  chownToDataDirOwner,
  runInitCommand,
  type DatabaseCommandContext,
  runRecoverCommand,
} from './commands/init.ts'
import { installService } from './commands/install-service.ts'
import { runMigrateCommand } from './commands/postgres/migrate.ts'
import { readDatabaseUrlFile } from './commands/postgres/read-secrets.ts'
import { runStandbyCommand } from './commands/postgres/standby.ts'
import { prepareServe } from './commands/prepare-serve.ts'
import { runPromoteCommand } from './commands/promote.ts'
import type { Terminal } from './commands/prompt.ts'
import { downloadBackups } from './commands/recovery/download-backups.ts'
import { restoreCoordinator } from './commands/restore-coordinator.ts'
import { restoreDatabase } from './commands/restore.ts'
import { runRotateKeyCommand } from './commands/rotate-key.ts'
import { runWebTlsCommand } from './commands/web-tls.ts'
import { machineNetwork } from './commands/recovery/choose-address.ts'
import { readLocalAgent } from './commands/recovery/local-agent.ts'
import { dataDirAt } from '../system/data-dir.ts'
import { databaseUrlFromEnv } from '../store/database-url.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'

const HELP = `drover-coordinator: plans your clusters, runs the steps on the hosts, and monitors both.

  drover-coordinator install               install or upgrade it as a service on this machine; needs root
                          [--uninstall [--purge]]
  drover-coordinator install --allow-folder=PATH
                                           let the service write backups to this folder, and restart it
  drover-coordinator serve                 listen for hosts and the drover command (what the service runs)
  drover-coordinator health                exit with 0 if the running coordinator is healthy, or a standby
  drover-coordinator init --advertise URL  create keys and settings, and print login details as JSON
                          [--listen 0.0.0.0:8443] [--owner NAME] [--recovery-key-file FILE | --no-recovery-key]
                          [--database-url-file FILE|-]
  drover-coordinator recover               print a new API token, as JSON
                          [--owner NAME] [--role admin|operator|planner|auditor|viewer]
  drover-coordinator backup FILE           write a verified backup of the database
  drover-coordinator export FOLDER         write encrypted backups of the coordinator and its clusters, for a move
  drover-coordinator restore               rebuild a lost coordinator on this machine; asks for the recovery key
                          [--recovery-key-file FILE|-] [--coordinator-key KEY] [--from s3://BUCKET/PREFIX|FOLDER]
                          [--endpoint URL] [--region REGION] [--credentials-file FILE] [--ca-file FILE]
                          [--addressing path|virtual] [--advertise URL] [--backup ID] [--list] [--take-over] [--yes]
                          [--download] [--rehearsal]: what the restore of a whole site runs on a host
  drover-coordinator restore FILE          replace the database with a backup, and keep the current one
                          [--yes]
  drover-coordinator rotate tls            replace the coordinator's TLS key; hosts accept it automatically
                          [--without HOST]
  drover-coordinator rotate signing        replace the key that signs orders, once a backup of it has left the machine
                          [--without HOST] [--now]
  drover-coordinator promote               after restoring an older database: make hosts accept this coordinator's orders
  drover-coordinator migrate               move this stopped coordinator from SQLite to an empty PostgreSQL database
                          [--database-url-file FILE|-]
  drover-coordinator standby --advertise URL   make this machine a standby of the coordinator on a PostgreSQL database
                          [--kek-file FILE|-] [--database-url-file FILE|-] [--listen 0.0.0.0:8443]
  drover-coordinator web-tls               serve your own certificate to browsers; without options, check it
                          [--url https://NAME:9443 --cert FILE --key FILE [--listen 0.0.0.0:9443] | --off]
  drover-coordinator --version

It keeps its data in /var/lib/drover-coordinator, or in $DROVER_HOME.
With DROVER_ADVERTISE=https://ADDRESS:8443, serve needs no init.
`
const INIT_NEXT_STEPS = `
Next: start it with \`drover-coordinator serve\`, or as a service with \`systemctl restart drover-coordinator\`. Then pipe the
line above into \`drover login\`. It contains an admin token, which isn't shown again.
`
/**
 * The program's environment: its install folder (`here`), data directory (`root`), version, server entry
 * point and terminal.
 */
export type ProgramEnvironment = Terminal & {
  readonly here: string
  readonly root: string
  readonly version: string
  /** The settings of `serve`, and the AWS and proxy variables for a restore from S3. */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Starts the server. The data directory stays locked until it calls `unlock` or the process exits. */
  readonly serve: (target: DatabaseCommandContext, unlock: () => void) => Promise<void>
  readonly err: (text: string) => void
}

/**
 * The subcommands by name. Each resolves with its exit code (0 if void) when it has finished, or for `serve`,
 * when it has started.
 */
type Commands = Readonly<Record<string, (args: readonly string[]) => Promise<number | void>>>

const commandsOf = ({
  here,
  root,
  version,
  serve,
  err,
  env = {},
  ...terminal
}: ProgramEnvironment): Commands => {
  const { out } = terminal
  const native = join(here, `sqlite-linux-${process.arch}.node`)
  const target: DatabaseCommandContext = {
    dataDir: { ...dataDirAt(root), databaseUrl: databaseUrlFromEnv(env) },
    now: Date.now(),
    ...(existsSync(native) ? { nativeBinding: native } : {}),
  }
  const print = (text: string): void => out(`${text}\n`)
  return {
    serve: async (args) => {
      ARGUMENT_PARSERS.serve(args)
      await serve(target, await prepareServe(target, { env, err }))
    },
    health: async (args) => {
      ARGUMENT_PARSERS.health(args)
      print(await runHealthCommand(target.dataDir))
    },
    install: async (args) => installService(here, args),
    init: async (args) => {
      const { urlFile } = ARGUMENT_PARSERS.init(args)
      const databaseUrl = urlFile === undefined ? undefined : await readDatabaseUrlFile(urlFile, terminal)
      print(
        JSON.stringify(await runInitCommand(args, { ...target, databaseUrl }, (text) => err(`${text}\n`))),
      )
      err(INIT_NEXT_STEPS)
    },
    migrate: async (args) => runMigrateCommand(ARGUMENT_PARSERS.migrate(args), { ...target, ...terminal }),
    standby: async (args) => runStandbyCommand(ARGUMENT_PARSERS.standby(args), { ...target, ...terminal }),
    recover: async (args) => print(JSON.stringify(await runRecoverCommand(args, target))),
    backup: async (args) => print(await runBackupCommand(ARGUMENT_PARSERS.backup(args), target)),
    export: async (args) => runExportCommand(ARGUMENT_PARSERS.export(args), { ...target, version, out }),
    restore: async (args) => {
      const parsed = ARGUMENT_PARSERS.restore(args)
      if ('file' in parsed) return restoreDatabase(parsed, target, terminal)
      if (parsed.download) return downloadBackups(parsed, { env, out })
      const machine = { agent: readLocalAgent(), network: machineNetwork(), env }
      return restoreCoordinator(parsed, { ...target, ...machine, terminal, release: here })
    },
    rotate: async (args) => {
      print(await runRotateKeyCommand(args, target))
      chownToDataDirOwner(root)
    },
    promote: async (args) => {
      ARGUMENT_PARSERS.promote(args)
      print(await runPromoteCommand(target))
      chownToDataDirOwner(root)
    },
    'web-tls': async (args) => print(await runWebTlsCommand(args, target)),
    '--version': async () => print(version),
    '--help': async () => print(HELP),
  }
}

const formatError = (error: unknown, root: string): string => {
  if (error instanceof DroverError) {
    // For these codes, the generic remedy in ERRORS is meant for API clients and doesn't help on the command
    // line.
    const isSelfExplanatory = ['request.invalid', 'resource.unknown', 'internal'].includes(error.code)
    return isSelfExplanatory ? error.message : `${error.message}\n${ERRORS[error.code].remedy}`
  }
  if (!(error instanceof Error)) return String(error)
  if (isDiskFault(error))
    return `can't write to ${root}: its disk is full or read-only (${error.message}).\nNo data was lost. Free some space there, then try again: df -h ${root}`
  return systemErrorText(error, root)
}

const systemErrorText = (error: Error, root: string): string => {
  const { code = '', path = '' } = error as NodeJS.ErrnoException
  if (code.startsWith('ERR_PARSE_ARGS')) return `${error.message}\nSee drover-coordinator --help`
  if (!['EACCES', 'EPERM', 'EROFS'].includes(code) || !path.startsWith(root)) return String(error.stack)
  if (ownerOf(path) !== ownerOf(root))
    return `${path} belongs to another user than ${root}.\nRun: sudo chown -R --reference=${root} ${root}`
  return `this user can't use ${path} (${code}).\nRun it as root, or set DROVER_HOME to a folder of your own.`
}

/** Returns the uid of a path's owner, or null if it can't be read. */
const ownerOf = (path: string): number | null => tryOr(() => statSync(path).uid, null)

/** Executes one command line and returns the exit code: 1 on failure, 2 for an unknown command. */
export const runProgram = async (
  argv: readonly string[],
  environment: ProgramEnvironment,
): Promise<number> => {
  const [typed = '--help', ...rest] = argv
  const asksForHelp = typed === '-h' || rest.some((arg) => arg === '--help' || arg === '-h')
  const name = asksForHelp ? '--help' : typed
  const commands = commandsOf(environment)
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (command === undefined) {
    environment.err(`drover-coordinator: unknown command ${JSON.stringify(name)}\n\n${HELP}`)
    return 2
  }
  try {
    return (await command(rest)) ?? 0
  } catch (error) {
    environment.err(`drover-coordinator: ${formatError(error, environment.root)}\n`)
    return 1
  }
}
