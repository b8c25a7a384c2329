import { useState } from 'preact/hooks'
import type { HostOverview, JoinCommandResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { usePage, useQuery } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { StatusHeadline } from '../parts/headline.tsx'
import { CopyableCommand, Time } from '../parts/text.tsx'
import { Select, useField, TextField } from '../parts/field.tsx'
import { StatusIcon } from '../parts/status-icon.tsx'
import { Section } from '../parts/section.tsx'
import { TableSection } from '../parts/table.tsx'
import { formatDateTime, formatHardware } from '../format.ts'

const Fingerprint = ({ name }: { readonly name: string }) => (
  <code>{useQuery('host.read', { params: { name } }).value?.fingerprint}</code>
)

const MAX_FINGERPRINTS = 20

const EnrolledHosts = ({ hosts }: { readonly hosts: readonly HostOverview[] }) => (
  <TableSection
    title="Enrolled"
    columns={[['Host'], ['Address'], ['Machine', 2], ['Fingerprint'], ['Enrolled']]}
    rows={hosts
      .toSorted((a, b) => a.enrolledAt - b.enrolledAt)
      .map((host, at) => ({
        key: host.name,
        cells: () => [
          [
            <StatusIcon is={host.cpus === 0 ? 'work' : 'well'} />,
            <a href={`/h/${host.name}`}>{host.name}</a>,
          ],
          host.ip || host.from,
          [formatHardware(host), host.os].filter(Boolean).join(', '),
          at < MAX_FINGERPRINTS && <Fingerprint name={host.name} />,
          <Time at={host.enrolledAt} as="ago" />,
        ],
      }))}
  />
)

const JoinCommandForm = ({
  onLine,
  first,
}: {
  readonly onLine: (line: JoinCommandResponse) => void
  readonly first: boolean
}) => {
  const machines = useField('3')
  const minutes = useField('30')
  const role = useField('any')
  const labels = useField()
  const pairs = labels.value
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((pair) => pair.split('='))
  const body = {
    count: Number(machines.value),
    forMinutes: Number(minutes.value),
    role: role.value as 'any',
    labels: Object.fromEntries(pairs) as Record<string, string>,
  }
  const disabledReason =
    (!/^(?:[1-9]\d{0,2}|1000)$/.test(machines.value.trim()) && 'Give a number of machines from 1 to 1000.') ||
    (pairs.some(({ length }) => length !== 2) && 'Write labels as key=value, with commas between them.')
  return (
    <Section title="New join command">
      <div class="fields">
        <TextField label="Machines" inputMode="numeric" {...machines} />
        <Select label="Valid for" field={minutes} options={{ 30: '30 min', 120: '2 h', 1440: '1 d' }} />
        <Select
          label="Allowed role"
          field={role}
          options={{ any: 'any', server: 'server', agent: 'agent' }}
        />
        <TextField label="Labels" isWide placeholder="role=worker, site=hall-4" {...labels} />
        <div>
          <ActionButton
            first={first}
            route="token.make"
            request={{ body }}
            onDone={onLine}
            disabledReason={disabledReason}
          >
            Create command
          </ActionButton>
        </div>
      </div>
    </Section>
  )
}

/** The screen that creates a join command and lists the hosts that enrol with it. */
export const AddHostsScreen = () => {
  const { live, now } = usePage()
  const [line, setLine] = useState<JoinCommandResponse | null>(null)
  const mayAdd = useHasPermission('operate')
  const arrived = live.hosts.filter(({ joinToken }) => joinToken === line?.token.id)
  if (!mayAdd) return <StatusHeadline sentence="An operator or an admin can add hosts." />
  return (
    <>
      {line === null || line.expiresAt <= now ? (
        <StatusHeadline
          sentence="Create a join command for new hosts."
          lines={line === null ? [] : ['The last one has expired.']}
        />
      ) : (
        <StatusHeadline
          sentence="Run this join command on each new machine, as root."
          lines={[
            `It works for ${pluralize(line.uses, 'machine')} until ${formatDateTime(line.expiresAt, now)} and installs only the Drover agent; k3s comes later, with a plan.`,
          ]}
        >
          <CopyableCommand text={line.line} />
        </StatusHeadline>
      )}
      <EnrolledHosts hosts={arrived} />
      <JoinCommandForm onLine={setLine} first={line === null} />
    </>
  )
}
