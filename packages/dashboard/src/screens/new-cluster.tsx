import { useState } from 'preact/hooks'
import { byName } from '@drover/protocol/say'
import { clusterNameIn, nameConflict, unusedName } from '../cluster-names.ts'
import { useAnswer, usePage } from '../live/page.ts'
import { Act } from '../parts/act.tsx'
import { Answer, Missing } from '../parts/answer.tsx'
import { useField } from '../parts/field.tsx'
import { Part } from '../parts/part.tsx'
import { SpecEditor } from '../parts/spec-editor.tsx'

const starter = (name: string, free: readonly string[]): string => {
  const servers = free.length >= 3 ? 3 : 1
  const agents = free.slice(servers, servers + 9)
  return `cluster: ${name}
k3s:
  version: stable
servers:
  names: [${free.slice(0, servers).join(', ')}]
${agents.length === 0 ? '' : `agents:\n  names: [${agents.join(', ')}]\n`}`
}

type AdoptProps = { readonly taken: readonly string[]; readonly onSpec: (text: string) => void }

const Adopt = ({ taken, onSpec }: AdoptProps) => {
  const [name, hosts] = [useField(unusedName(taken)), useField()]
  const from = hosts.value.split(/[\s,]+/).filter(Boolean)
  return (
    <Part title="Take over">
      <p>If k3s runs on some hosts already, Drover can write the spec from what is there.</p>
      <div class="fields">
        <label>
          Cluster <input {...name} />
        </label>
        <label class="wide">
          Its hosts <input {...hosts} />
        </label>
        <div class="wide">
          <Act
            route="cluster.adopt"
            ask={{ params: { name: name.value }, body: { from } }}
            onDone={({ spec }) => onSpec(spec)}
            whyNot={from.length === 0 ? 'Name its hosts first.' : nameConflict(name.value, taken)}
          >
            Write the spec
          </Act>
        </div>
      </div>
    </Part>
  )
}

/**
 * The editor for a new cluster's spec. It starts from a template, or from the spec of a plan that couldn't be
 * approved.
 */
export const NewCluster = () => {
  const { live, place } = usePage()
  const id = place.query.get('plan')
  const [earlier, [found, setFound]] = [
    useAnswer('forecast.spec', id === null ? null : { params: { id } }),
    useState(''),
  ]
  const free = live.hosts
    .filter(({ cluster }) => cluster === null)
    .map(({ name }) => name)
    .toSorted(byName)
  if (id !== null && earlier.value === null) return <Missing refusal={earlier.refusal} />
  // The spec of an earlier plan may be for a cluster that exists.
  const own = earlier.value === null ? null : clusterNameIn(earlier.value.text)
  const taken = live.clusters.map(({ name }) => name).filter((name) => name !== own)
  return (
    <>
      <Answer
        sentence="Describe the cluster you want."
        lines={['Three servers can lose one; agents only run pods.']}
      />
      <Part title="Spec">
        <SpecEditor
          key={found}
          spec={earlier.value ?? { text: found || starter(unusedName(taken), free), files: {} }}
          adopts={found !== ''}
          taken={taken}
        />
      </Part>
      {id === null && free.length > 0 && <Adopt taken={taken} onSpec={setFound} />}
    </>
  )
}
