import { useEffect, useState } from 'preact/hooks'
import type { ClusterOverview } from '@drover/protocol'
import type {
  IssuedKubeconfig,
  KubeconfigKey,
  KubernetesRole,
  PersonalKubeconfig,
} from '@drover/protocol/kubeconfig'
import { formatDateTime } from '../format.ts'
import { type QueryResult, usePage, useSectionQuery, usePollingRound } from '../live/page-context.ts'
import type * as Kubeconfig from '../on-demand/kubeconfig.ts'
import { useModule } from '../on-demand/use-module.ts'
import { ActionButton, ConfirmButton } from '../parts/action-button.tsx'
import { CopyableCommand, Time } from '../parts/text.tsx'
import { Select, useField } from '../parts/field.tsx'
import { InternalError, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { TableSection } from '../parts/table.tsx'
import { saveFile } from '../save-file.ts'

const ROLE_DESCRIPTIONS: Readonly<Record<KubernetesRole, string>> = {
  view: 'The role view reads most objects in all namespaces, but no Secrets.',
  edit: 'The role edit changes workloads and reads Secrets, in all namespaces.',
  admin: 'The role admin is cluster-admin: it can do anything.',
}
const LIFETIMES_BY_MINUTES = { 60: '1 hour', 480: '8 hours', 1440: '1 day', 10_080: '7 days' }
/** It isn't sent. If the user's token expires sooner, the coordinator shortens only the default lifetime. */
const DEFAULT_MINUTES = '480'

const fileNameOf = ({ cluster, id }: PersonalKubeconfig): string => `${cluster}-${id.slice(3, 9)}.kubeconfig`

type FormProps = {
  readonly cluster: string
  readonly tools: typeof Kubeconfig
  readonly onSaved: (issued: IssuedKubeconfig) => void
}

const DownloadForm = ({ cluster, tools, onSaved }: FormProps) => {
  const { session } = usePage()
  const role = useField('view')
  const minutes = useField(DEFAULT_MINUTES)
  // Each key can be signed only once, so a new key is generated after every response.
  const [key, setKey] = useState<KubeconfigKey | null>(null)
  useEffect(() => {
    if (key === null) void tools.createKubeconfigKey(crypto.subtle, session.who).then(setKey)
  }, [key])
  const body = {
    request: key?.request ?? '',
    role: role.value as KubernetesRole,
    ...(minutes.value !== DEFAULT_MINUTES && { forMinutes: Number(minutes.value) }),
  }
  const save = (issued: IssuedKubeconfig): void => {
    if (key !== null) saveFile(fileNameOf(issued), tools.assembleKubeconfig(issued, key))
    setKey(null)
    onSaved(issued)
  }
  return (
    <Section title="New kubeconfig">
      <div class="fields">
        <Select
          label="Role"
          field={role}
          options={Object.fromEntries(tools.kubernetesRolesOf(session.role).map((one) => [one, one]))}
        />
        <Select label="Valid for" field={minutes} options={LIFETIMES_BY_MINUTES} />
        <div class="wide">
          <ActionButton
            first
            route="kubeconfig.issue"
            request={{ params: { name: cluster }, body }}
            disabledReason={key === null && 'The key is being created. Try again.'}
            onDone={save}
            onRefused={({ status }) => (status !== 0 && setKey(null), false)}
          >
            Download kubeconfig
          </ActionButton>
        </div>
      </div>
      <p class="soft">{ROLE_DESCRIPTIONS[body.role]}</p>
    </Section>
  )
}

const IssuedList = ({ read }: { readonly read: QueryResult<readonly PersonalKubeconfig[]> }) => {
  const { session } = usePage()
  const rows = (read.value ?? []).toReversed().map(({ id, cluster, user, role, state, expiresAt }) => ({
    key: id,
    cells: () => [
      user,
      role,
      <code>{id}</code>,
      <Time at={expiresAt} />,
      state === 'active' && !session.wall && (session.role === 'admin' || user === session.who) ? (
        <span class="links">
          {state}
          <ConfirmButton
            label="Revoke…"
            route="kubeconfig.revoke"
            request={{ params: { name: cluster, target: id } }}
            onDone={read.again}
          >
            Revoke {id}
          </ConfirmButton>
        </span>
      ) : (
        state
      ),
    ],
  }))
  return (
    <TableSection
      title="Issued"
      read={read}
      columns={[['User'], ['Role'], ['ID'], ['Expires'], ['State', 2]]}
      rows={rows}
    />
  )
}

const SavedHeadline = ({ saved }: { readonly saved: PersonalKubeconfig }) => (
  <StatusHeadline
    mark="done"
    sentence={`Downloaded ${fileNameOf(saved)}.`}
    lines={[
      `It has the role ${saved.role} until ${formatDateTime(saved.expiresAt, usePage().now)}. It contains your key, so keep it private. In its folder, run:`,
    ]}
  >
    <CopyableCommand
      text={`chmod 600 ${fileNameOf(saved)} && export KUBECONFIG="$PWD/${fileNameOf(saved)}"`}
    />
  </StatusHeadline>
)

/** The screen that issues, lists and revokes a cluster's personal kubeconfigs. */
export const KubeconfigScreen = ({
  cluster: { name, apiEndpoint },
}: {
  readonly cluster: ClusterOverview
}) => {
  const { session } = usePage()
  const [saved, setSaved] = useState<PersonalKubeconfig | null>(null)
  const tools = useModule(() => import('../on-demand/kubeconfig.ts'))
  const read = useSectionQuery('kubeconfig.list', { params: { name } }, usePollingRound(15_000))
  if (tools === null) return <InternalError id="the kubeconfig module didn't load" />
  return (
    <>
      {saved === null ? (
        <StatusHeadline
          sentence={`Get your own kubeconfig for ${name}.`}
          lines={[
            `Its key is created in this browser and isn't sent anywhere. It connects to ${String(apiEndpoint)}.`,
          ]}
        />
      ) : (
        <SavedHeadline saved={saved} />
      )}
      {tools && !session.wall && (
        <DownloadForm cluster={name} tools={tools} onSaved={(one) => (setSaved(one), read.again())} />
      )}
      <IssuedList read={read} />
    </>
  )
}
