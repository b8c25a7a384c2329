import type { ClusterOverview, SpecText } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { useQuery } from '../live/page-context.ts'
import { useModule } from '../on-demand/use-module.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { useField, TextField } from '../parts/field.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { SpecEditor } from '../parts/spec-editor.tsx'
import { Paragraph } from '../parts/text.tsx'

type Choices = RouteResponse<'spec.upgrades'>
type PlanProps = { readonly cluster: string; readonly spec: SpecText; readonly version: string }

const EXAMPLE = 'v1.36.2+k3s1'

const describeSource = ({ origin, failure, versions }: Choices): string => {
  if (origin === 'file')
    return 'Its hosts install k3s from their import folder, so put the new release there first.'
  if (origin === 'cache')
    return "It installs k3s from the coordinator's cache. To add a release, run `drover artifacts import k3s --version TAG`."
  if (failure !== null)
    return `The k3s release channels can't be read (${failure}). You can type a release below.`
  return versions.length === 0
    ? 'There is no newer release.'
    : 'Servers restart one at a time, after a snapshot. Pods keep running.'
}

const PlanUpgrade = ({ cluster, spec, version }: PlanProps) => {
  const yaml = useModule(() => import('../on-demand/edit-spec.ts'))
  if (yaml === undefined) return null
  if (!/^v\d+\.\d+\.\d+\+k3s\d+$/.test(version))
    return <p class="soft">Type a complete release tag, such as {EXAMPLE}.</p>
  const edited = yaml?.withK3sVersion(spec.text, version)
  if (!edited || edited.isPinned)
    return (
      <>
        <Paragraph>
          {edited
            ? `The hashes in \`k3s.sha256\` and \`k3s.images\` belong to one release. Replace them with those of ${version}.`
            : `Set \`k3s.version\` to ${version}.`}
        </Paragraph>
        <SpecEditor key={version} cluster={cluster} spec={{ ...spec, text: edited?.text ?? spec.text }} />
      </>
    )
  return (
    <>
      <Paragraph>{`In the spec, only \`k3s.version\` changes, from \`${edited.previous}\` to \`${version}\`. If you keep the spec in a file, change it there too.`}</Paragraph>
      <p class="does">
        <ActionButton
          first
          route="cluster.forecast"
          request={{
            params: { name: cluster },
            query: { base: spec.revision },
            body: { spec: edited.text, files: spec.files },
          }}
        >
          Plan the upgrade
        </ActionButton>
        <span class="soft">Nothing happens until you approve the plan.</span>
      </p>
    </>
  )
}

const VersionForm = ({ choices, ...props }: Omit<PlanProps, 'version'> & { readonly choices: Choices }) => {
  const field = useField(choices.versions[0])
  const version = field.value.trim().replace(/^(?=\d)/, 'v')
  return (
    <Section title="Upgrade">
      {choices.versions.length > 0 && (
        <div class="choices" role="radiogroup" aria-label="Available releases">
          {choices.versions.map((one) => (
            <label class="tick">
              <input
                type="radio"
                name="release"
                value={one}
                checked={one === version}
                onChange={field.onInput}
              />
              {one}
            </label>
          ))}
        </div>
      )}
      <TextField label="Version" placeholder={EXAMPLE} spellcheck={false} autocapitalize="off" {...field} />
      <PlanUpgrade {...props} version={version} />
    </Section>
  )
}

/** The screen that plans a cluster's spec with another k3s version. */
export const UpgradeScreen = ({ cluster: { name, version } }: { readonly cluster: ClusterOverview }) => {
  const spec = useQuery('cluster.spec', { params: { name } }, version)
  const choices = useQuery('spec.upgrades', { params: { name } }, version)
  const mayPlan = useHasPermission('operate')
  if (spec.value === null || choices.value === null) return <Loading />
  const [newer] = choices.value.versions
  return (
    <>
      <StatusHeadline
        sentence={`${name} is on k3s ${String(version)}${newer === undefined ? '' : `; ${newer} is available`}.`}
        lines={[
          describeSource(choices.value),
          ...(mayPlan ? [] : ['An operator or an admin can upgrade it.']),
        ]}
      />
      {mayPlan && <VersionForm cluster={name} spec={spec.value} choices={choices.value} />}
    </>
  )
}
