import { useMemo } from 'preact/hooks'
import { compareNames, formatServerCount, isHostFree, pluralize } from '@drover/protocol/summary'
import { formatHardware } from '../format.ts'
import { usePage } from '../live/page-context.ts'
import type { NamedHosts } from '../on-demand/edit-spec.ts'
import { useModule } from '../on-demand/use-module.ts'
import { useField } from './field.tsx'
import { Table } from './table.tsx'

type Props = { readonly text: string; readonly setText: (text: string) => void }

const CHOICES = [
  ['servers', 'server'],
  ['agents', 'agent'],
  [null, 'unused'],
] as const
const MAX_ROWS = 12

const describeChoice = (named: NamedHosts | null): string => {
  if (named === null) return 'To pick hosts, the spec must be valid YAML and list them under names.'
  const { length } = named.servers
  if (length === 0) return 'Pick at least one server.'
  const advice = length % 2 === 0 ? ' Use an odd number of servers.' : ''
  return `${formatServerCount(length, Math.floor((length - 1) / 2))} and ${pluralize(named.agents.length, 'agent')}.${advice}`
}

/** Lists the free hosts with their roles in a spec. The text is the only state, so typing updates the list. */
export const HostPicker = ({ text, setText }: Props) => {
  const { live } = usePage()
  const filter = useField()
  const yaml = useModule(() => import('../on-demand/edit-spec.ts'))
  const named = useMemo(() => yaml?.readNamedHosts(text) ?? null, [yaml, text])
  const free = live.hosts.filter((host) => isHostFree(host) && host.state === 'active')
  if (!yaml || free.length === 0) return null
  const matching = free
    .filter(({ name, ip }) => `${name} ${ip}`.includes(filter.value.trim()))
    .toSorted((a, b) => compareNames(a.name, b.name))
  const choices = (name: string) => {
    const own = CHOICES.find(([role]) => role === null || named?.[role].includes(name))
    return (
      <span class="choices" role="radiogroup" aria-label={`Role of ${name}`}>
        {CHOICES.map(([role, label]) => (
          <label class="tick">
            <input
              type="radio"
              name={`role-${name}`}
              disabled={named === null}
              checked={named !== null && role === own?.[0]}
              onChange={() => setText(yaml.withHostRole(text, name, role))}
            />
            {label}
          </label>
        ))}
      </span>
    )
  }
  const rows = matching.slice(0, MAX_ROWS).map((host) => ({
    key: host.name,
    cells: () => [
      host.name,
      host.ip,
      host.silentSince === null ? formatHardware(host) : 'unreachable',
      choices(host.name),
    ],
  }))
  return (
    <>
      {free.length > MAX_ROWS && (
        <p class="does">
          <input aria-label="Filter hosts" placeholder="Name or address" {...filter} />
          <span class="soft">
            {rows.length} of {free.length} free hosts
          </span>
        </p>
      )}
      <Table columns={[['Host'], ['Address'], ['Hardware'], ['Role', 3]]} rows={rows} />
      <p class="soft" role="status">
        {describeChoice(named)}
      </p>
    </>
  )
}
