import { enrolDemoHosts } from './enrol.ts'
import { print, printTitle } from './print.ts'
import { applyExampleSpec, kubectl, type DemoContext } from './demo-context.ts'

/**
 * Second chapter of the three-servers demo: adds three hosts and grows the single SQLite server into three
 * etcd servers, which tolerate the loss of one.
 */
export const demoGrowCluster = async (stage: DemoContext): Promise<void> => {
  const {
    drover,
    servers: [, ...servers],
    workers: [, ...workers],
  } = stage
  printTitle('kubectl create configmap important: data that must survive')
  print(await kubectl(stage, '-n', 'default', 'create', 'configmap', 'important', '--from-literal=word=kept'))
  printTitle('drover join-command: three more hosts')
  await enrolDemoHosts(stage, [
    ...servers.map((host) => [host, 'server'] as const),
    ...workers.map((host) => [host, 'worker'] as const),
  ])
  printTitle('drover apply -f deploy/examples/grown.yaml')
  await applyExampleSpec(stage, { file: 'grown.yaml', takes: 'from 1 server and 1 worker to 3 and 2' })
  printTitle('kubectl get nodes; kubectl get configmap important; drover get members home')
  print(await kubectl(stage, 'get', 'nodes'))
  print(await kubectl(stage, '-n', 'default', 'get', 'configmap', 'important'))
  print(await drover.must(['get', 'members', 'home']))
}
