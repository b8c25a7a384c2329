import { useEffect, useState } from 'preact/hooks'
import type { FieldError, SpecText } from '@drover/protocol'
import { clusterNameFromSpec, clusterNameConflictMessage } from '../cluster-names.ts'
import type { RequestError } from '../live/api.ts'
import { useQuery } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { Checkbox } from './field.tsx'
import { HostPicker } from './host-picker.tsx'
import { SpecField } from './spec-field.tsx'

type Props = {
  readonly spec: Pick<SpecText, 'text' | 'files' | 'revision'>
  /** Omitted for a new cluster. */
  readonly cluster?: string
  readonly adopts?: boolean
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

/** An editor from which a spec can be planned. */
export const SpecEditor = ({ spec, cluster, adopts, taken }: Props) => {
  const [text, setText] = useState(spec.text)
  // The spec is read again after an outage, but the text still comes from the first one.
  const [{ files, revision: base }] = useState(spec)
  const mayEdit = useHasPermission('operate')
  const { onRefused, ...found } = useSpecFaults(text, files, mayEdit)
  const [upgrades, setUpgrades] = useState(false)
  const query = { base, adopt: adopts === true ? 'yes' : 'no', upgrade: upgrades ? 'yes' : 'no' } as const
  const name = cluster ?? clusterNameFromSpec(text)
  return (
    <div class="question">
      {cluster === undefined && <HostPicker text={text} setText={setText} />}
      <SpecField text={text} setText={setText} isReadOnly={!mayEdit} {...found} />
      {mayEdit && cluster !== undefined && !text.includes('+k3s') && (
        <Checkbox is={upgrades} set={setUpgrades}>
          Look for a newer k3s
        </Checkbox>
      )}
      <p class="does">
        <ActionButton
          first
          route="cluster.forecast"
          request={{ params: { name }, query, body: { spec: text, files } }}
          onRefused={onRefused}
          disabledReason={clusterNameConflictMessage(name, taken)}
        >
          {cluster === undefined ? 'Plan this cluster' : 'Plan this change'}
        </ActionButton>
        <span class="soft">
          {mayEdit
            ? 'Nothing happens until you approve the plan.'
            : 'An operator or an admin can change this.'}
        </span>
      </p>
    </div>
  )
}
