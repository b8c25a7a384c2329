// Times what users call. The coordinator, the CLI and the API's client share this process.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { once, ROUTE_NAMES, ROUTES } from '@drover/protocol'
import { formatPublicKey } from '@drover/protocol/node'
import { createClient } from '../../packages/cli/src/client/client.ts'
import { runCli } from '../../packages/cli/src/program.ts'
import { createFakeIo } from '../../test/kit/cli/fake-io.ts'
import { callApi } from '../../test/kit/coordinator/call-api.ts'
import type { TestCoordinator } from '../../test/kit/coordinator/coordinator.ts'
import { createSignInLink } from '../../test/kit/coordinator/sign-in.ts'
import { type openBrowser, waitForText } from '../../test/kit/page/browser.ts'
import { median } from '../row.ts'

type Browser = Awaited<ReturnType<typeof openBrowser>>

/** A coordinator, with the cluster and the host that are asked about, and that cluster's spec. */
export type Site = AsyncDisposable & {
  readonly coordinator: TestCoordinator
  readonly token: string
  readonly cluster: string
  readonly host: string
  readonly spec: string
  /** The commands that only this kind of site can run. */
  readonly commands?: readonly string[]
  /** Lets time pass while the hosts stay online. */
  readonly pass: (ms: number) => Promise<void>
}

/** `run` resolves with the CPU time that it took outside this process, in ms. */
export type Call = { readonly name: string; readonly run: () => Promise<number | void> }

const RUNS = 3
/** Longer than the coordinator reuses an answer in a small fleet. */
const PAUSE_MS = 2_000

/** The cluster with the claims runs on SQLite, so this error is expected. */
const NO_ETCD = 'etcd.none'

const LISTS =
  `hosts clusters os-updates conditions events plans runs rollouts templates addons tokens snapshots
  backups backup-status volumes workloads jobs certificates tasks audit versions`.split(/\s+/)
const CLUSTER_LISTS = 'hosts spec conditions events runs snapshots backups members ports topology'.split(' ')
const COMMANDS = [
  ...LISTS.map((list) => `get ${list}`),
  ...CLUSTER_LISTS.map((list) => `get ${list} ${list === 'hosts' ? '--cluster ' : ''}CLUSTER`),
  ...['status', 'doctor', 'what-if', 'check network', 'volume list', 'etcd status'].map(
    (command) => `${command} CLUSTER`,
  ),
  'status',
  'doctor',
  'get host HOST',
  'describe host HOST',
  'describe cluster CLUSTER',
  'describe plan PLAN',
  'describe run RUN',
  'check host HOST',
  'what-if HOST',
  'backup hosts',
  'audit verify',
  'plan -f SPEC',
  'plan -f CHANGED',
]
const VIEWS = [
  '/',
  '/hosts',
  '/log',
  '/h/HOST',
  ...['', '/snapshots', '/ports', '/spec', '/plan/PLAN'].map((view) => `/c/CLUSTER${view}`),
]

/** The read-only routes that answer at once, except those that need a file's or a request's name. */
const PATHS = ROUTE_NAMES.map((name) => ROUTES[name])
  .filter((route) => route.method === 'GET' && ('response' in route || route.path === '/metrics'))
  .map(({ path }) =>
    path
      .replace('clusters/:name', 'clusters/CLUSTER')
      .replace('hosts/:name', 'hosts/HOST')
      .replace('forecasts/:id', 'forecasts/PLAN')
      .replace('runs/:id', 'runs/RUN'),
  )
  .filter(
    (path) => !/:|\/(?:logs|rules|remedies|session|succession|defrag|pods)$|CLUSTER\/recovery/.test(path),
  )

/** Returns a function that replaces the words in capitals. */
const createFiller = async (site: Site): Promise<(text: string) => string> => {
  const { coordinator, token, cluster, host, spec } = site
  const write = (name: string, text: string): string => {
    writeFileSync(join(coordinator.root, name), text)
    return join(coordinator.root, name)
  }
  const newestOf = async (list: string): Promise<string> => {
    const { text } = await callApi(coordinator, `GET /api/v1/${list}?cluster=${cluster}`, { token })
    return (JSON.parse(text) as { id: string }[])[0]?.id ?? ''
  }
  const changed = `${spec.replace(/^options:.*\n/m, '')}\noptions: { kubelet-arg: [max-pods=99] }\n`
  const words: Record<string, string> = {
    CLUSTER: cluster,
    HOST: host,
    PLAN: await newestOf('forecasts'),
    RUN: await newestOf('runs'),
    SPEC: write('same.yaml', spec),
    CHANGED: write('changed.yaml', changed),
  }
  return (text) => text.replaceAll(/[A-Z]{3,}/g, (word) => words[word] ?? word)
}

const runCommand = async ({ coordinator, token }: Site, url: string, line: string): Promise<void> => {
  const { keys, now } = coordinator.context
  const key = formatPublicKey(keys.signing.publicKey)
  const profile = { version: 1, url, pin: keys.pin, key, token } as const
  const io = createFakeIo({ typed: 'n' })
  const code = await runCli(line.split(' '), { ...io, now, client: () => createClient(profile, io) })
  if (code === 1 && !io.said.err.includes(NO_ETCD)) throw new Error(`drover ${line}: ${io.said.err}`)
}

/** Opens a view in a new tab, and returns the browser's time until it is shown and has all its data. */
const openView = async (browser: Browser, url: string): Promise<number> => {
  await using page = await browser.newPage()
  await page.goto(url)
  await waitForText(page, /(?:site|host)-\d|edge|clusters are/, 'main')
  // The stream of changes stays open.
  await page.waitForNetworkIdle({ concurrency: 1, idleTime: 300, timeout: 0 })
  const session = await page.createCDPSession()
  await session.send('Performance.enable')
  const { metrics } = await session.send('Performance.getMetrics')
  return (metrics.find(({ name }) => name === 'ThreadTime')?.value ?? Number.NaN) * 1000
}

export const listCalls = async (
  site: Site,
  browser: Browser,
  pageFiles: ReadonlyMap<string, Uint8Array>,
): Promise<readonly Call[]> => {
  const { coordinator, token } = site
  Object.assign(coordinator.context.assets, {
    page: new Map(pageFiles.entries().map(([name, bytes]) => [name, Buffer.from(bytes)])),
  })
  const url = await coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  const fill = await createFiller(site)
  const signIn = once(async () =>
    openView(browser, `${url}/sign-in#${await createSignInLink(coordinator, token)}`),
  )
  const get = async (path: string): Promise<void> => {
    const headers = { host: '10.0.0.1:8443', authorization: `Bearer ${token}` }
    const response = await coordinator.app.inject({ url: path, headers })
    if (response.statusCode !== 200 && !response.body.includes(NO_ETCD))
      throw new Error(`${path}: ${response.body}`)
  }
  return [
    ...PATHS.map((path) => ({ name: `GET ${path}`, run: () => get(fill(path)) })),
    ...VIEWS.map((view) => ({
      name: `page ${view}`,
      run: () => signIn().then(() => openView(browser, url + fill(view))),
    })),
    ...[...COMMANDS, ...(site.commands ?? [])].map((line) => ({
      name: `drover ${line}`,
      run: () => runCommand(site, url, fill(line)),
    })),
  ]
}

/** Returns a call's median CPU time in ms. It leaves out the threads that compile and collect garbage. */
export const timeCall = async (site: Site, { run }: Call): Promise<number> => {
  const times: number[] = []
  while (times.length < RUNS) {
    await site.pass(PAUSE_MS)
    const before = process.threadCpuUsage()
    const elsewhere = (await run()) ?? 0
    const { user, system } = process.threadCpuUsage(before)
    times.push((user + system) / 1000 + elsewhere)
  }
  return median(times)
}
