import { useState } from 'preact/hooks'
import type { HostOverview, JoinCommandResponse, TokenResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { usePage, useQuery } from '../live/page-context.ts'
import { ActionButton, ConfirmButton, useHasPermission } from '../parts/action-button.tsx'
import { StatusHeadline } from '../parts/headline.tsx'
import { CopyableCommand, Time } from '../parts/text.tsx'
import { Select, useField, TextField } from '../parts/field.tsx'
import { StatusIcon } from '../parts/status-icon.tsx'
import { Section } from '../parts/section.tsx'
import { TableSection } from '../parts/table.tsx'
import { formatDateTime, formatHardware, isAvailable } from '../format.ts'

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

type ListProps = { readonly tokens: readonly TokenResponse[]; readonly onRevoked: () => void }

const OpenJoinCommands = ({ tokens, onRevoked }: ListProps) => (
  <TableSection
    title="Open join commands"
    columns={[['ID'], ['Created by'], ['Uses left'], ['Expires'], ['Actions', 2]]}
    rows={tokens.map(({ id, createdBy, usesLeft, expiresAt }) => ({
      key: id,
      cells: () => [
        <code>{id}</code>,
        createdBy,
        pluralize(usesLeft ?? 0, 'machine'),
        <Time at={expiresAt} />,
        <span class="links">
          <ConfirmButton
            label="Revoke…"
            route="token.revoke"
            request={{ params: { id }, query: {} }}
            onDone={onRevoked}
          >
            Revoke {id}
          </ConfirmButton>
        </span>,
      ],
    }))}
  />
)

/** Says why a join command no longer works, or returns null if it does. */
const describeEnd = ({ revokedAt, usesLeft, expiresAt }: TokenResponse, now: number): string | null => {
  if (revokedAt !== null) return 'is revoked'
  if (usesLeft === 0) return 'is used up'
  return expiresAt <= now ? 'has expired' : null
}

type StatusProps = { readonly token: TokenResponse | undefined; readonly line: string | undefined }

const JoinCommandStatus = ({ token, line }: StatusProps) => {
  const { now } = usePage()
  if (token === undefined) return <StatusHeadline sentence="Create a join command for new hosts." />
  const end = describeEnd(token, now)
  if (end !== null) return <StatusHeadline sentence={`The join command ${end}.`} />
  const limits = `It works for ${pluralize(token.usesLeft ?? 0, 'more machine')} until ${formatDateTime(token.expiresAt, now)}`
  return line === undefined ? (
    <StatusHeadline
      sentence="The join command is shown only once."
      lines={[`${limits}. If you no longer have it, revoke ${token.id} and create another.`]}
    />
  ) : (
    <StatusHeadline
      sentence="Run this join command on each new machine, as root."
      lines={[`${limits} and installs only the Drover agent; k3s comes later, with a plan.`]}
    >
      <CopyableCommand text={line} />
    </StatusHeadline>
  )
}

const NextStep = () => (
  <Section title="Next">
    <p class="does">
      <a class="button" href="/new">
        Describe a cluster
      </a>
      <span class="soft">Or add the new hosts to a cluster's spec, or let one replace a dead host.</span>
    </p>
  </Section>
)

/** The screen that creates and revokes join commands. Its URL has the ID of the last one, to outlast a reload. */
export const AddHostsScreen = () => {
  const { live, now, place, go } = usePage()
  const [created, setCreated] = useState<JoinCommandResponse | null>(null)
  const mayAdd = useHasPermission('operate')
  const id = place.query.get('join')
  const { value, again } = useQuery(
    'token.list',
    mayAdd ? { query: {} } : null,
    `${String(id)} ${String(live.hosts.length)}`,
  )
  if (!mayAdd) return <StatusHeadline sentence="An operator or an admin can add hosts." />
  const tokens = (value ?? []).filter(({ kind }) => kind === 'join')
  const own = created?.token.id === id ? created : undefined
  const token = tokens.find((one) => one.id === id) ?? own?.token
  const arrived = live.hosts.filter(({ joinToken }) => joinToken === token?.id)
  const onLine = (line: JoinCommandResponse): void => {
    setCreated(line)
    go(`/add?join=${line.token.id}`, true)
  }
  return (
    <>
      <JoinCommandStatus token={token} line={own?.line} />
      <EnrolledHosts hosts={arrived} />
      {arrived.some(isAvailable) && <NextStep />}
      <JoinCommandForm onLine={onLine} first={token === undefined} />
      <OpenJoinCommands tokens={tokens.filter((one) => describeEnd(one, now) === null)} onRevoked={again} />
    </>
  )
}
