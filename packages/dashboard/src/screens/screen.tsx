import { useErrorBoundary } from 'preact/hooks'
import { usePage } from '../live/page.ts'
import { Answer, Broken } from '../parts/answer.tsx'
import { nearest } from '../words.ts'
import { Add } from './add.tsx'
import { Cluster } from './cluster.tsx'
import { Fleet } from './fleet.tsx'
import { Host } from './host.tsx'
import { Hosts } from './hosts.tsx'
import { Log } from './log.tsx'
import { NewCluster } from './new-cluster.tsx'
import { Plan } from './plan.tsx'
import { Ports } from './ports.tsx'
import { Snapshots } from './snapshots.tsx'
import { Spec } from './spec.tsx'

const OF_ALL = {
  fleet: Fleet,
  'sign-in': Fleet,
  hosts: Hosts,
  log: Log,
  add: Add,
  new: NewCluster,
  plan: Plan,
} as const
const OF_CLUSTER = { cluster: Cluster, snapshots: Snapshots, ports: Ports, spec: Spec } as const

const Unknown = ({
  what,
  name,
  all,
}: {
  readonly what: 'host' | 'cluster'
  readonly name: string
  readonly all: readonly { readonly name: string }[]
}) => {
  const meant = nearest(
    name,
    all.map((one) => one.name),
  )
  return (
    <Answer sentence={`There is no ${what} called ${name}.`}>
      {meant !== undefined && (
        <p>
          Did you mean <a href={`/${what.charAt(0)}/${meant}`}>{meant}</a>?
        </p>
      )}
    </Answer>
  )
}

const Chosen = () => {
  const {
    place: { screen, cluster, name },
    live: { clusters, hosts },
  } = usePage()
  if (screen === 'unknown') return <Answer sentence="There is no such page." />
  if (screen === 'host') {
    const host = hosts.find((one) => one.name === name)
    return host ? <Host host={host} /> : <Unknown what="host" name={name} all={hosts} />
  }
  if (screen in OF_ALL) {
    const Whole = OF_ALL[screen as keyof typeof OF_ALL]
    return <Whole />
  }
  const [Own, own] = [
    OF_CLUSTER[screen as keyof typeof OF_CLUSTER],
    clusters.find((one) => one.name === cluster),
  ]
  return own ? <Own cluster={own} /> : <Unknown what="cluster" name={cluster} all={clusters} />
}

/**
 * Renders the screen for the current URL inside an error boundary, so that the navigation bar survives a
 * crash.
 */
export const Screen = () => {
  const [error] = useErrorBoundary() as [Error | undefined, unknown]
  return error === undefined ? <Chosen /> : <Broken id={error.message} />
}
