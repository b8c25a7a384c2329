import { type EtcdResponse, EtcdResponseSchema } from '@drover/protocol'
import type { Host } from '../lab/host.ts'
import { until } from '../lab/until.ts'
import { print, printTitle } from './print.ts'
import { fetchKubeconfig, kubectl, type DemoContext } from './demo-context.ts'

const LIST_CONFIGMAPS = ['-n', 'default', 'get', 'configmaps', '-o', 'name'] as const

const etcdOf = async ({ drover }: DemoContext): Promise<EtcdResponse> =>
  EtcdResponseSchema.parse(JSON.parse(await drover.must(['get', 'members', 'home', '-o', 'json'])))

/** Returns the server that is the etcd leader. */
const leaderOf = async (stage: DemoContext): Promise<Host> => {
  const name = (await etcdOf(stage)).members.find((member) => member.leader)?.host
  const host = stage.servers.find((server) => server.name === name)
  if (host === undefined) throw new Error('etcd has no leader')
  return host
}

/**
 * Third chapter of the three-servers demo: the etcd leader loses power, the API stays available through
 * another server, and the old leader rejoins as the same member.
 */
export const demoServerFailure = async (stage: DemoContext): Promise<void> => {
  const { drover, clock, servers } = stage
  const leader = await leaderOf(stage)
  const through = servers.find((server) => server !== leader)
  if (through === undefined) throw new Error('this chapter needs more than one server')
  printTitle(
    `drover kubeconfig home --server ${through.name} > home.kubeconfig; then ${leader.name}, the etcd leader, loses power`,
  )
  await fetchKubeconfig(stage, through)
  await leader.powerCut()
  await clock.time("from the leader's power cut to the next write", () =>
    until(
      'a write',
      () =>
        kubectl(stage, '-n', 'default', 'create', 'configmap', 'written-without-it').then(print, () => null),
      { limitMs: 120_000 },
    ),
  )
  print(await kubectl(stage, ...LIST_CONFIGMAPS))
  printTitle('drover status')
  await until(
    'the coordinator to notice',
    async () => ((await drover.must(['status'])).includes(' unreachable ') ? true : null),
    { limitMs: 120_000 },
  )
  print(await drover.must(['status']))
  printTitle(`${leader.name} has power again`)
  await clock.time('from power on until the cluster tolerates a server failure again', async () => {
    await leader.boot()
    const at = Date.now()
    await until(
      'a cluster that can lose a server',
      async () =>
        (await etcdOf(stage)).members.every(
          ({ healthy, seenAt }) => healthy === true && seenAt !== null && seenAt > at,
        )
          ? true
          : null,
      { limitMs: 240_000 },
    )
  })
  print(await kubectl(stage, ...LIST_CONFIGMAPS))
  const isHealthy = async (): Promise<true | null> =>
    (await drover.must(['status'])).includes(' is healthy: ') || null
  await until('a healthy cluster', isHealthy, { limitMs: 240_000, everyMs: 1_000 })
  printTitle('drover get members home; drover status')
  print(await drover.must(['get', 'members', 'home']))
  print(await drover.must(['status']))
}
