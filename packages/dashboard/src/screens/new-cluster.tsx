import { compareNames } from '@drover/protocol/summary'
import { clusterNameConflictMessage, suggestClusterName } from '../cluster-names.ts'
import { usePage, useQuery } from '../live/page-context.ts'
import { useDraft } from '../live/spec-draft.ts'
import { ActionButton } from '../parts/action-button.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { useField, TextField } from '../parts/field.tsx'
import { Section } from '../parts/section.tsx'
import { SpecEditor } from '../parts/spec-editor.tsx'
import { isAvailable } from '../format.ts'
import { starterSpec } from '../starter-spec.ts'

type AdoptProps = { readonly taken: readonly string[]; readonly onSpec: (text: string) => void }

const AdoptionForm = ({ taken, onSpec }: AdoptProps) => {
  const name = useField(suggestClusterName(taken))
  const hosts = useField()
  const from = hosts.value.split(/[\s,]+/).filter(Boolean)
  return (
    <Section title="Adopt">
      <p>If k3s runs on some hosts already, Drover can write the spec from what is there.</p>
      <div class="fields">
        <TextField label="Cluster" {...name} />
        <TextField label="Its hosts" isWide {...hosts} />
        <div class="wide">
          <ActionButton
            route="cluster.adopt"
            request={{ params: { name: name.value }, body: { from } }}
            onDone={({ spec }) => onSpec(spec)}
            disabledReason={
              from.length === 0 ? 'Name its hosts first.' : clusterNameConflictMessage(name.value, taken)
            }
          >
            Write the spec
          </ActionButton>
        </div>
      </div>
    </Section>
  )
}

/**
 * The editor for a new cluster's spec. It starts from a template, or from the spec of a plan that couldn't be
 * approved.
 */
export const NewClusterScreen = () => {
  const { live, place } = usePage()
  const id = place.query.get('plan')
  const earlier = useQuery('forecast.spec', id === null ? null : { params: { id } })
  const free = live.hosts
    .filter(isAvailable)
    .map(({ name }) => name)
    .toSorted(compareNames)
  const taken = live.clusters.map(({ name }) => name)
  const state = useDraft(earlier.value ?? { text: starterSpec(suggestClusterName(taken), free), files: {} })
  if (id !== null && earlier.value === null) return <Loading />
  return (
    <>
      <StatusHeadline
        sentence="Describe the cluster you want."
        lines={['Three servers tolerate one failure; agents only run pods.']}
      />
      <Section title="Spec">
        <SpecEditor {...state} taken={taken} />
      </Section>
      {id === null && live.hosts.some(({ cluster }) => cluster === null) && (
        <AdoptionForm taken={taken} onSpec={(text) => state.save({ text, files: {}, adopts: true })} />
      )}
    </>
  )
}
