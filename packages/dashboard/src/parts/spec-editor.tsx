import { useEffect, useState } from 'preact/hooks'
import type { FieldError, SpecText } from '@drover/protocol'
import { clusterNameFromSpec, clusterNameConflictMessage } from '../cluster-names.ts'
import type { RequestError } from '../live/api.ts'
import { useQuery } from '../live/page-context.ts'
import { baseOf, type DraftState } from '../live/spec-draft.ts'
import { rereadIfStale, SpecConflict } from './spec-conflict.tsx'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { Checkbox } from './field.tsx'
import { HostPicker } from './host-picker.tsx'
import { SpecField } from './spec-field.tsx'

/** A cluster's present spec, and a function that reads it again. */
export type CurrentSpec = { readonly cluster: string; readonly spec: SpecText; readonly again: () => void }

type Props = DraftState & {
  /** Omitted for a new cluster. */
  readonly current?: CurrentSpec
  /** Cluster names that are already in use. */
  readonly taken?: readonly string[]
}

const TYPING_PAUSE_MS = 400

/**
 * Has the coordinator check the spec whenever typing pauses. If a plan for the same text was refused, the
 * errors of that refusal are shown instead.
 */
const useSpecFaults = (text: string, files: SpecText['files'], isEnabled: boolean) => {
  const [paused, setPaused] = useState(text)
  const [found, setFound] = useState({ text: '', faults: [] as readonly FieldError[], refusals: 0 })
  useEffect(() => {
    const timer = setTimeout(() => setPaused(text), TYPING_PAUSE_MS)
    return () => clearTimeout(timer)
  }, [text])
  const checked = useQuery('spec.check', isEnabled ? { body: { spec: paused, files } } : null).value
  if (checked !== null && paused === text && found.text !== text) setFound({ ...found, ...checked, text })
  const onRefused = ({ problem: { faults = [] } }: RequestError): boolean => {
    if (faults.length > 0) setFound({ text, faults, refusals: found.refusals + 1 })
    return faults.length > 0
  }
  return { faults: found.faults, refusals: found.refusals, onRefused }
}

const isOutdated = ({ draft, current }: Props): boolean =>
  current !== undefined && current.spec.revision !== draft.revision

const Actions = (props: Props & Pick<ReturnType<typeof useSpecFaults>, 'onRefused'>) => {
  const { draft, isEdited, save, current, taken, onRefused } = props
  const { text, files, revision: base, adopts } = draft
  const [upgrades, setUpgrades] = useState(false)
  const query = { base, adopt: adopts === true ? 'yes' : 'no', upgrade: upgrades ? 'yes' : 'no' } as const
  const name = current?.cluster ?? clusterNameFromSpec(text)
  return (
    <>
      {current !== undefined && !text.includes('+k3s') && (
        <Checkbox is={upgrades} set={setUpgrades}>
          Look for a newer k3s
        </Checkbox>
      )}
      <p class="does">
        <ActionButton
          first
          route="cluster.forecast"
          request={{ params: { name }, query, body: { spec: text, files } }}
          onRefused={(refusal) => rereadIfStale(refusal, current?.again) || onRefused(refusal)}
          disabledReason={
            isOutdated(props)
              ? 'Go on with your text first, or discard it.'
              : clusterNameConflictMessage(name, taken)
          }
        >
          {current === undefined ? 'Plan this cluster' : 'Plan this change'}
        </ActionButton>
        {isEdited && <button onClick={() => save(null)}>Discard my edit</button>}
        <span class="soft">Nothing happens until you approve the plan.</span>
      </p>
    </>
  )
}

/** The text keeps its old revision, and so can't be planned, until the user has seen the newer change. */
const DraftConflict = ({
  draft: { text, files, baseText },
  save,
  spec,
}: DraftState & { readonly spec: SpecText }) => (
  <SpecConflict before={baseText ?? text} after={spec.text}>
    {baseText === undefined
      ? 'It differs from your text as follows.'
      : 'Your text would undo this change, so add it there.'}{' '}
    <button onClick={() => save({ ...baseOf(spec), text, files: { ...files, ...spec.files } })}>
      Go on with my text
    </button>
  </SpecConflict>
)

/** An editor from which a spec can be planned. */
export const SpecEditor = (props: Props) => {
  const { draft, save, current } = props
  const { text, files } = draft
  const mayEdit = useHasPermission('operate')
  const { onRefused, ...found } = useSpecFaults(text, files, mayEdit)
  const setText = (next: string): void => save({ ...draft, text: next })
  return (
    <div class="question">
      {current === undefined && <HostPicker text={text} setText={setText} />}
      <SpecField text={text} setText={setText} isReadOnly={!mayEdit} {...found} />
      {current && isOutdated(props) && <DraftConflict {...props} spec={current.spec} />}
      {mayEdit ? (
        <Actions key={draft.revision} {...props} onRefused={onRefused} />
      ) : (
        <p class="soft">An operator or an admin can change this.</p>
      )}
    </div>
  )
}
