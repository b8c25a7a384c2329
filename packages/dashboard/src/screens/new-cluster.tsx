import { useState } from 'preact/hooks'
import { byName } from '@drover/protocol/say'
import { useAnswer, usePage } from '../live/page.ts'
import { Act } from '../parts/act.tsx'
import { Answer, Missing } from '../parts/answer.tsx'
import { useField } from '../parts/field.tsx'
import { Part } from '../parts/part.tsx'
import { SpecEditor } from '../parts/spec-editor.tsx'

const starter = (free: readonly string[]): string => {
  const servers = free.length >= 3 ? 3 : 1
  const agents = free.slice(servers, servers + 9)
  return `cluster: home
k3s:
  version: stable
servers:
  names: [${free.slice(0, servers).join(', ')}]
${agents.length === 0 ? '' : `agents:\n  names: [${agents.join(', ')}]\n`}`
}

const Adopt = ({ onSpec }: { readonly onSpec: (text: string) => void }) => {
  const [name, hosts] = [useField('home'), useField()]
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
            whyNot={from.length === 0 && 'Name its hosts first.'}
          >
            Write the spec
          </Act>
        </div>
      </div>
    </Part>
  )
}

/** A spec to start from, or that of a plan which couldn't be approved. */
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
  return (
    <>
      <Answer
        sentence="Describe the cluster you want."
        lines={[
          'Three servers can lose one; agents only run pods. A spec with the name of a cluster that exists changes that cluster.',
        ]}
      />
      <Part title="Spec">
        <SpecEditor
          key={found}
          spec={earlier.value ?? { text: found || starter(free), files: {} }}
          adopts={found !== ''}
        />
      </Part>
      {id === null && free.length > 0 && <Adopt onSpec={setFound} />}
    </>
  )
}
