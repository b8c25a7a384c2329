// Runs a real PostgreSQL or MariaDB for each pod with that image, as the official image would start it.
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { PodHooks } from '../../kit/kubernetes/kubelets.ts'
import { until } from '../../kit/kubernetes/until.ts'

const PATH = [...globSync('/usr/lib/postgresql/*/bin'), '/usr/sbin', '/usr/bin', '/bin'].join(':')

export const hasDatabases =
  globSync('/usr/lib/postgresql/*/bin/initdb').length > 0 && existsSync('/usr/sbin/mariadbd')

/** PostgreSQL refuses to run as root, and only root can enter the volumes' folders. */
const NOT_ROOT = 'unshare --map-user=65534 --map-group=65534'

/** Shell commands, which find the server's data in `$DATA` and its socket in `$RUN`. */
const IMAGES = {
  postgres: {
    initialise: `${NOT_ROOT} initdb --no-sync --no-locale -A trust -U "$POSTGRES_USER" -D "$DATA"`,
    serve: `exec ${NOT_ROOT} postgres -F -D "$DATA" -h '' -k "$RUN"`,
    createDatabase: `psql -U "$POSTGRES_USER" -d postgres -c 'create database app'`,
    query: 'psql -U "$POSTGRES_USER" -d app -Atq -v ON_ERROR_STOP=1 -c "$1"',
    isUp: 'pg_isready',
    signal: 'SIGINT',
  },
  mariadb: {
    initialise:
      'mariadb-install-db --no-defaults --datadir="$DATA" --auth-root-authentication-method=normal --innodb-log-file-size=4M',
    serve:
      'exec mariadbd --no-defaults --user=root --datadir="$DATA" --skip-networking --socket="$RUN/socket" --innodb-log-file-size=4M',
    createDatabase: `mariadb -u root -e 'create database app'`,
    query: 'mariadb -u root -N app -e "$1"',
    isUp: `mariadb -u root -e 'select 1'`,
    signal: 'SIGTERM',
  },
} as const

type Server = { readonly image: keyof typeof IMAGES; readonly process: ChildProcess }

/** `folder` gets a file with each pod's variables. The databases are in the subfolder `db` of their claims. */
export const runDatabasePods = (hooks: PodHooks, folder: string) => {
  const servers = new Map<string, Server>()
  const argumentsFor = (pod: string, script: string, text = '') => [
    '-ec',
    `. ${folder}/${pod}; ${script}`,
    'sh',
    text,
  ]
  const sh = async (pod: string, script: string, text?: string): Promise<string> =>
    (await promisify(execFile)('sh', argumentsFor(pod, script, text))).stdout.trim()
  hooks.start = async ({ metadata: { name }, spec }, folders) => {
    const image = spec.containers.map((one) => one.image).find((one) => one in IMAGES) as
      | Server['image']
      | undefined
    if (image === undefined) return 'ready'
    const data = `${Object.values(folders)[0]}/db`
    const run = `${folder}/${name}.run`
    mkdirSync(run, { recursive: true })
    writeFileSync(`${run}/my.cnf`, `[client]\nsocket=${run}/socket\n`)
    const variables = `PATH=${PATH} DATA=${data} RUN=${run} PGHOST=${run} MYSQL_HOME=${run} POSTGRES_USER=shop`
    writeFileSync(`${folder}/${name}`, `export ${variables}`)
    const isNew = !existsSync(data)
    if (isNew) await sh(name, IMAGES[image].initialise)
    const process = spawn('sh', argumentsFor(name, `${IMAGES[image].serve} 2>"$RUN/log"`), {
      stdio: 'ignore',
    })
    servers.set(name, { image, process })
    await until(`${name} is up`, () => {
      // The pod may be deleted while its server starts.
      if (process.killed) return true
      if (process.exitCode !== null) throw new Error(readFileSync(`${run}/log`, 'utf8'))
      return sh(name, IMAGES[image].isUp).catch(() => null)
    })
    if (isNew && !process.killed) await sh(name, IMAGES[image].createDatabase)
    return 'ready'
  }
  hooks.stop = async ({ metadata: { name } }) => {
    const server = servers.get(name)
    servers.delete(name)
    if (server?.process.kill(IMAGES[server.image].signal) === true) await once(server.process, 'exit')
  }
  return {
    /** Runs SQL in the database `app` of a pod. */
    query: async (pod: string, sql: string): Promise<string> =>
      sh(pod, IMAGES[(servers.get(pod) as Server).image].query, sql),
  }
}
