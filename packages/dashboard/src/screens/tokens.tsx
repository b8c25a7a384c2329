import { useState } from 'preact/hooks'
import type { ApiTokenResponse, LoginResponse, TokenRevoked } from '@drover/protocol'
import { API_ROLES, type ApiRole, canGrantRole } from '@drover/protocol/routes'
import { formatTokenName, pluralize, loginLine } from '@drover/protocol/summary'
import { formatDateTime } from '../format.ts'
import { usePage, useQuery } from '../live/page-context.ts'
import { ActionButton, RevealButton, useHasPermission } from '../parts/action-button.tsx'
import { CopyableCommand, Time } from '../parts/text.tsx'
import { ClusterSelect, Select, useField, TextField } from '../parts/field.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

const LIFETIMES_BY_MINUTES = { 1440: '1 day', 10_080: '7 days', 43_200: '30 days', 129_600: '90 days' }
/** It isn't sent. If the user's own token expires sooner, the coordinator shortens only the default lifetime. */
const DEFAULT_MINUTES = '43200'

const TokenForm = ({ onToken }: { readonly onToken: (login: LoginResponse) => void }) => {
  const { session } = usePage()
  const name = useField()
  const role = useField('viewer')
  const minutes = useField(DEFAULT_MINUTES)
  const cluster = useField()
  const roles = API_ROLES.filter((one) => one !== 'admin' && canGrantRole(session.role, one)).map(
    (one) => [one, one] as const,
  )
  const body = {
    name: name.value.trim() || session.who,
    role: role.value as ApiRole,
    ...(minutes.value !== DEFAULT_MINUTES && { forMinutes: Number(minutes.value) }),
    ...(cluster.value !== '' && { cluster: cluster.value }),
  }
  return (
    <Section title="New token">
      <div class="fields">
        <TextField label="Owner" placeholder={session.who} autocapitalize="off" {...name} />
        <Select label="Role" field={role} options={Object.fromEntries(roles)} />
        {session.cluster === null && <ClusterSelect field={cluster} />}
        <Select label="Valid for" field={minutes} options={LIFETIMES_BY_MINUTES} />
        <div>
          <ActionButton
            first
            route="access.make"
            request={{ body }}
            labels={{ name: 'Owner' }}
            onDone={onToken}
          >
            Create token
          </ActionButton>
        </div>
      </div>
      {session.role === 'admin' && (
        <p class="soft">
          For an admin token, run <code>drover token create --role admin</code>.
        </p>
      )}
    </Section>
  )
}

type TableProps = {
  readonly tokens: readonly ApiTokenResponse[]
  readonly onRevoked: (revoked: TokenRevoked) => void
}

/** Names the tokens that end with a token, and only then offers to revoke it. */
const Revocation = ({ id, onRevoked }: { readonly id: string } & Pick<TableProps, 'onRevoked'>) => {
  const { session } = usePage()
  const { value, again } = useQuery('token.revocation', { params: { id } })
  const others = value?.others ?? []
  const own = id === session.token ? 'your own token' : id
  const what = others.length === 0 ? own : `${own} and ${pluralize(others.length, 'other token')}`
  return (
    <>
      {others.length > 0 && (
        <span role="status">This also revokes {others.map(formatTokenName).join('; ')}.</span>
      )}
      <ActionButton
        route="token.revoke"
        request={{ params: { id }, query: { digest: value?.digest } }}
        disabledReason={value === null && "The tokens that end with it aren't known yet."}
        onDone={onRevoked}
        onRefused={() => (again(), false)}
      >
        Revoke {what}
        {id === session.token && ' and sign out'}
      </ActionButton>
    </>
  )
}

const TokenTable = ({ tokens, onRevoked }: TableProps) => {
  const { session } = usePage()
  const mayRevoke = useHasPermission('operate')
  const rows = tokens.map(({ id, name, role, cluster, createdBy, expiresAt }) => ({
    key: id,
    cells: () => [
      name,
      `${role}${cluster === null ? '' : ` of ${cluster}`}`,
      <code>{id}</code>,
      <Time at={expiresAt} />,
      mayRevoke && (session.role === 'admin' || [name, createdBy].includes(session.who)) && (
        <span class="links">
          <RevealButton label="Revoke…">
            <Revocation id={id} onRevoked={onRevoked} />
          </RevealButton>
          {id === session.token && <span class="soft">this session</span>}
        </span>
      ),
    ],
  }))
  return <Table columns={[['Owner'], ['Role'], ['ID'], ['Expires'], ['Actions', 2]]} rows={rows} />
}

/** The screen that lists, creates and revokes API tokens. */
export const TokensScreen = () => {
  const { now } = usePage()
  const mayCreate = useHasPermission('operate')
  const { value, again } = useQuery('access.list', { query: {} })
  const [created, setCreated] = useState<LoginResponse | null>(null)
  const [note, setNote] = useState('')
  if (value === null) return <Loading />
  const valid = value.filter(({ revokedAt, expiresAt }) => revokedAt === null && expiresAt > now)
  const onRevoked = ({ revoked, twins = [], created: made = [], related = [] }: TokenRevoked): void => {
    const ids = [revoked, ...twins, ...made]
    const warning = related.length === 0 ? '' : ` If it was stolen, also check ${related.join(', ')}.`
    setNote(`Revoked ${ids.join(', ')}.${warning}`)
    if (created !== null && ids.includes(created.access.id)) setCreated(null)
    again()
  }
  return (
    <>
      {created === null ? (
        <StatusHeadline
          sentence={`${pluralize(valid.length, 'API token')} ${valid.length === 1 ? 'is' : 'are'} valid.`}
          lines={['A token lets a person or a program use `drover`, the API and this page.']}
        />
      ) : (
        <StatusHeadline
          mark="done"
          sentence={`Run this line on the machine of ${created.access.name}.`}
          lines={[
            `It logs in as ${created.access.role} until ${formatDateTime(created.access.expiresAt, now)}. The token in it isn't shown again.`,
          ]}
        >
          <CopyableCommand text={loginLine(created)} />
        </StatusHeadline>
      )}
      {mayCreate && <TokenForm onToken={(login) => (setCreated(login), again())} />}
      <Section title="Tokens">
        <TokenTable tokens={valid} onRevoked={onRevoked} />
        <p role="status">{note}</p>
      </Section>
    </>
  )
}
