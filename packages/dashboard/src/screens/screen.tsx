import { useErrorBoundary } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import { StatusHeadline, InternalError } from '../parts/headline.tsx'
import { closestName } from '../format.ts'
import { AddHostsScreen } from './add-hosts.tsx'
import { AlertsScreen } from './alerts.tsx'
import { ClusterScreen } from './cluster.tsx'
import { FleetScreen } from './fleet.tsx'
import { HostScreen } from './host.tsx'
import { HostListScreen } from './hosts.tsx'
import { KubeconfigScreen } from './kubeconfig.tsx'
import { AuditLogScreen } from './log.tsx'
import { NewClusterScreen } from './new-cluster.tsx'
import { PhoneScreen } from './phone.tsx'
import { PlanScreen } from './plan.tsx'
import { PortsScreen } from './ports.tsx'
import { RolloutListScreen, RolloutScreen } from './rollouts.tsx'
import { SnapshotsScreen } from './snapshots.tsx'
import { SpecScreen } from './spec.tsx'
import { TemplateListScreen, TemplateScreen } from './templates.tsx'
import { TokensScreen } from './tokens.tsx'
import { UpgradeScreen } from './upgrade.tsx'

const GLOBAL_SCREENS = {
  fleet: FleetScreen,
  'sign-in': FleetScreen,
  hosts: HostListScreen,
  log: AuditLogScreen,
  add: AddHostsScreen,
  new: NewClusterScreen,
  plan: PlanScreen,
  rollouts: RolloutListScreen,
  rollout: RolloutScreen,
  templates: TemplateListScreen,
  template: TemplateScreen,
  tokens: TokensScreen,
  alerts: AlertsScreen,
  phone: PhoneScreen,
} as const
const CLUSTER_SCREENS = {
  cluster: ClusterScreen,
  snapshots: SnapshotsScreen,
  ports: PortsScreen,
  spec: SpecScreen,
  kubeconfig: KubeconfigScreen,
  upgrade: UpgradeScreen,
} as const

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
  if (screen in GLOBAL_SCREENS) {
    const GlobalScreen = GLOBAL_SCREENS[screen as keyof typeof GLOBAL_SCREENS]
    return <GlobalScreen />
  }
  const Own = CLUSTER_SCREENS[screen as keyof typeof CLUSTER_SCREENS]
  const own = clusters.find((one) => one.name === cluster)
  return own ? <Own cluster={own} /> : <NotFound what="cluster" name={cluster} all={clusters} />
}

/**
 * Renders the screen for the current URL inside an error boundary, so that the navigation bar survives a
 * crash.
 */
export const CurrentScreen = () => {
  const [error] = useErrorBoundary() as [Error | undefined, unknown]
  return error === undefined ? <RoutedScreen /> : <InternalError id={error.message} />
}
