import type { ClusterOverview, RotatableCredential, SpecText } from '@drover/protocol'
import { isHostUnreachable, formatNameList } from '@drover/protocol/summary'
import { useQuery, usePage, useRunChanges } from '../live/page-context.ts'
import { baseOf, useDraft } from '../live/spec-draft.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { StatusHeadline, Loading } from '../parts/headline.tsx'
import { PlanHistory } from '../parts/plan-history.tsx'
import { Select, useField } from '../parts/field.tsx'
import { Section } from '../parts/section.tsx'
import { type CurrentSpec, SpecEditor } from '../parts/spec-editor.tsx'

type Props = { readonly cluster: ClusterOverview }

const ROTATION_LABELS: Readonly<Record<RotatableCredential, string>> = {
  certificates: 'the certificates',
  ca: 'the certificate authority',
  'server-token': 'the server token',
  'agent-token': 'the agent token',
  'encryption-keys': 'the encryption keys',
}

const MaintenanceActions = ({ cluster: { name } }: Props) => {
  const { live, now } = usePage()
  const what = useField('certificates')
  const params = { name }
  const without = live.hosts
    .filter((host) => host.cluster === name && isHostUnreachable(host, live, now))
    .map((host) => host.name)
  return (
    <Section title="Maintenance">
      <p class="does">
        <Select label="Credentials" field={what} options={ROTATION_LABELS} />
        <ActionButton
          route="cluster.rotate"
          request={{ params, body: { what: what.value as RotatableCredential } }}
        >
          Rotate…
        </ActionButton>
      </p>
      <p class="does">
        <ActionButton route="cluster.delete" request={{ params, body: { confirm: name, release: true } }}>
          Release cluster…
        </ActionButton>
        <ActionButton route="cluster.delete" request={{ params, body: { confirm: name } }}>
          Delete cluster…
        </ActionButton>
        {without.length > 0 && (
          <ActionButton route="cluster.delete" request={{ params, body: { confirm: name, without } }}>
            Delete without unreachable hosts…
          </ActionButton>
        )}
      </p>
    </Section>
  )
}

const specHeadline = ({ name, run, differs, waits }: ClusterOverview) => {
  if (run !== null) return { mark: 'work', sentence: `A run on ${name} isn't finished.` } as const
  if (differs === null)
    return { mark: 'wait', sentence: `Drover can't tell now whether ${name} matches its spec.` } as const
  if (differs.length > 0)
    return {
      mark: 'ask',
      sentence: `${name} doesn't match its spec on ${formatNameList(differs)}: plan it again.`,
    } as const
  if (waits.length === 0) return { mark: 'well', sentence: `${name} matches its spec.` } as const
  return {
    mark: 'wait',
    sentence: `Drover can't tell whether ${name} matches its spec on ${formatNameList([...new Set(waits.flatMap(({ on }) => on))])}.`,
  } as const
}

type EditorProps = { readonly current: CurrentSpec; readonly planned: SpecText | null }

const Editor = ({ current, planned }: EditorProps) => {
  const base = baseOf(current.spec)
  const start = planned && planned.revision !== base.revision ? planned : { ...base, ...planned }
  return <SpecEditor {...useDraft(start)} current={current} />
}

/** The screen for viewing and editing a cluster's spec. With `?plan=`, it starts from that plan's. */
export const SpecScreen = ({ cluster }: Props) => {
  const { name } = cluster
  const spec = useQuery('cluster.spec', { params: { name } }, useRunChanges(cluster.run))
  const id = usePage().place.query.get('plan')
  const planned = useQuery('forecast.spec', id === null ? null : { params: { id } }).value
  const mayPlan = useHasPermission('operate')
  if (spec.value === null || (id !== null && planned === null)) return <Loading />
  return (
    <>
      <StatusHeadline
        {...specHeadline(cluster)}
        lines={spec.value.isOriginal ? [] : ['This is the stored spec, so it has no comments.']}
      />
      <Section title="Spec">
        <Editor current={{ cluster: name, spec: spec.value, again: spec.again }} planned={planned} />
      </Section>
      {mayPlan && <MaintenanceActions cluster={cluster} />}
      <PlanHistory title="History" cluster={cluster} limit={20} />
    </>
  )
}
