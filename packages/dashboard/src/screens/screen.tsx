import type { FunctionComponent } from 'preact'
import { useErrorBoundary } from 'preact/hooks'
import type { ClusterOverview } from '@drover/protocol'
import { usePage } from '../live/page-context.ts'
import { useModule } from '../on-demand/use-module.ts'
import type { PageLocation } from '../page-location.ts'
import { StatusHeadline, InternalError, Loading } from '../parts/headline.tsx'
import { closestName } from '../format.ts'
import { AddHostsScreen } from './add-hosts.tsx'
import { ClusterScreen } from './cluster.tsx'
import { FleetScreen } from './fleet.tsx'
import { HostScreen } from './host.tsx'
import { HostListScreen } from './hosts.tsx'
import { NewClusterScreen } from './new-cluster.tsx'
import { PlanScreen } from './plan.tsx'
import { SnapshotsScreen } from './snapshots.tsx'
import { SpecScreen } from './spec.tsx'
import { UpgradeScreen } from './upgrade.tsx'

const MAIN_SCREENS = {
  fleet: FleetScreen,
  'sign-in': FleetScreen,
  hosts: HostListScreen,
  add: AddHostsScreen,
  new: NewClusterScreen,
  plan: PlanScreen,
  cluster: ClusterScreen,
  snapshots: SnapshotsScreen,
  spec: SpecScreen,
  upgrade: UpgradeScreen,
} as const

/** Only the screens of a cluster read their prop, and they are rendered only if the cluster exists. */
type Screens = Partial<
  Record<PageLocation['screen'], FunctionComponent<{ readonly cluster: ClusterOverview }>>
>

const OccasionalScreen = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const { screen } = usePage().place
  const module = useModule(() => import('./occasional-screens.ts'))
  if (module === null) return <InternalError id="this screen didn't load" />
  const Screen = (module?.OCCASIONAL_SCREENS as Screens | undefined)?.[screen] ?? Loading
  return <Screen cluster={cluster} />
}

const NotFound = ({
  what,
  name,
  all,
}: {
  readonly what: 'host' | 'cluster'
  readonly name: string
  readonly all: readonly { readonly name: string }[]
}) => {
  const suggestion = closestName(
    name,
    all.map((one) => one.name),
  )
  return (
    <StatusHeadline sentence={`There is no ${what} called ${name}.`}>
      {suggestion !== undefined && (
        <p>
          Did you mean <a href={`/${what.charAt(0)}/${suggestion}`}>{suggestion}</a>?
        </p>
      )}
    </StatusHeadline>
  )
}

const RoutedScreen = () => {
  const {
    place: { screen, cluster, name },
    live: { clusters, hosts },
  } = usePage()
  if (screen === 'unknown') return <StatusHeadline sentence="There is no such page." />
  if (screen === 'host') {
    const host = hosts.find((one) => one.name === name)
    return host ? <HostScreen host={host} /> : <NotFound what="host" name={name} all={hosts} />
  }
  const own = clusters.find((one) => one.name === cluster)
  // A plan may create its cluster, or have deleted it.
  if (own === undefined && cluster !== '' && screen !== 'plan')
    return <NotFound what="cluster" name={cluster} all={clusters} />
  const Screen = (MAIN_SCREENS as Screens)[screen] ?? OccasionalScreen
  return <Screen cluster={own as ClusterOverview} />
}

/**
 * Renders the screen for the current URL inside an error boundary, so that the navigation bar survives a
 * crash.
 */
export const CurrentScreen = () => {
  const [error] = useErrorBoundary() as [Error | undefined, unknown]
  return error === undefined ? <RoutedScreen /> : <InternalError id={error.message} />
}
