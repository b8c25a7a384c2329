import { useState } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import { formatTimeOfDay } from '../format.ts'
import { useHasPermission } from './action-button.tsx'
import { Select } from './field.tsx'
import { SearchBox } from './search-box.tsx'
import { Time } from './text.tsx'

export const THEME_STORAGE_KEY = 'drover-theme'

const Account = () => {
  const { session, signOut } = usePage()
  const { dataset } = document.documentElement
  const theme = {
    value: dataset['theme'] ?? '',
    onInput: ({ currentTarget: { value } }: { currentTarget: { value: string } }) =>
      localStorage.setItem(THEME_STORAGE_KEY, (dataset['theme'] = value)),
  }
  return (
    <div class="menu">
      <p>
        {session.wall ? 'wall display' : session.role}
        {session.cluster !== null && ` of ${session.cluster}`}
      </p>
      <p>
        since <Time at={session.since} />, until <Time at={session.endsAt} />
        {session.idleAt !== null && ' or 30 min without input'}
      </p>
      <Select label="Theme" field={theme} options={{ '': 'system', light: 'light', dark: 'dark' }} />
      {!session.wall && <a href="/phone">Sign in on a phone</a>}
      <button onClick={() => void signOut()}>Sign out</button>
    </div>
  )
}

/** The content is rendered only when the menu opens, because browsers are slow to create their first <select>. */
const AccountMenu = () => {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="who" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{usePage().session.who}</summary>
      {isOpen && <Account />}
    </details>
  )
}

/** A link as [path, label], or null for a separator. */
type Breadcrumb = readonly [string, string] | null

const fleetLinks = (isScoped: boolean, mayOperate: boolean): readonly Breadcrumb[] => [
  ['/rollouts', 'Rollouts'],
  ...(isScoped ? [] : ([['/templates', 'Templates']] as const)),
  ['/log', 'Audit log'],
  ...(isScoped ? [] : ([['/alerts', 'Alerts']] as const)),
  ['/tokens', 'API tokens'],
  ...(isScoped || !mayOperate
    ? []
    : ([
        ['/add', 'Add hosts'],
        ['/new', 'New cluster'],
      ] as const)),
]

const useBreadcrumbs = (): readonly Breadcrumb[] => {
  const { place, live, session } = usePage()
  const mayOperate = useHasPermission('operate')
  const cluster = place.cluster || (place.query.get('cluster') ?? '')
  const within = (name: string): readonly Breadcrumb[] => [null, [`/c/${name}`, name]]
  if (place.screen === 'host') {
    const own = live.hosts.find(({ name }) => name === place.name)?.cluster ?? null
    return [...(own === null ? [] : within(own)), null, [`/h/${place.name}`, place.name]]
  }
  if (!live.clusters.some(({ name }) => name === cluster))
    return fleetLinks(session.cluster !== null, mayOperate)
  const screens = ['Kubeconfig', 'Snapshots', 'Ports', 'Spec'].map(
    (text) => [`/c/${cluster}/${text.toLowerCase()}`, text] as const,
  )
  return [...within(cluster), ...screens, [`/log?cluster=${cluster}`, 'Audit log']]
}

/** The top bar: breadcrumbs, search, connection status and the account menu. */
export const NavBar = () => {
  const { isStale, live } = usePage()
  const steps: readonly Breadcrumb[] = [['/', 'Fleet'], ...useBreadcrumbs()]
  return (
    <header class="bar">
      <a class="brand" href="/">
        Drover
      </a>
      <nav aria-label="Main">
        {steps.map((step) =>
          step === null ? (
            <span aria-hidden="true">/</span>
          ) : (
            <a href={step[0]} aria-current={step[0].split('?')[0] === location.pathname ? 'page' : undefined}>
              {step[1]}
            </a>
          ),
        )}
      </nav>
      <div class="right">
        <SearchBox />
        <span class={isStale ? 'ask' : 'soft'}>
          {isStale ? `As of ${formatTimeOfDay(live.at, true)}` : 'Live'}
        </span>
        <AccountMenu key={location.pathname} />
      </div>
    </header>
  )
}
