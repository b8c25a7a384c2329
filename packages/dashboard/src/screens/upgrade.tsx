import { useState } from 'preact/hooks'
import { formatClusterVersion, formatRunningVersions } from '@drover/protocol/summary'
import type { ClusterOverview } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { usePage, useQuery } from '../live/page-context.ts'
import { baseOf, useDraft } from '../live/spec-draft.ts'
import { rereadIfStale, SpecConflict } from '../parts/spec-conflict.tsx'
import { useModule } from '../on-demand/use-module.ts'
import { ActionButton, useHasPermission } from '../parts/action-button.tsx'
import { useField, TextField } from '../parts/field.tsx'
import { Loading, StatusHeadline } from '../parts/headline.tsx'
import { Section } from '../parts/section.tsx'
import { type CurrentSpec, SpecEditor } from '../parts/spec-editor.tsx'
import { Paragraph } from '../parts/text.tsx'

type Choices = RouteResponse<'spec.upgrades'>
type PlanProps = { readonly current: CurrentSpec; readonly version: string }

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

const ManualUpgrade = ({ current, version, text }: PlanProps & { readonly text: string }) => (
  <SpecEditor {...useDraft({ ...baseOf(current.spec), text }, version)} current={current} />
)

const PlanUpgrade = ({ current, version }: PlanProps) => {
  const { cluster, spec, again } = current
  const [opened] = useState(spec)
  const yaml = useModule(() => import('../on-demand/edit-spec.ts'))
  if (yaml === undefined) return null
  if (!/^v\d+\.\d+\.\d+\+k3s\d+$/.test(version))
    return <p class="soft">Type a complete release tag, such as {EXAMPLE}.</p>
  const [edited, first] = [spec, opened].map(({ text }) => yaml?.withK3sVersion(text, version))
  // An editor that was open stays, with the user's text.
  if (!edited || [edited, first].some((one) => one?.isPinned))
    return (
      <>
        <Paragraph>
          {edited
            ? `The hashes in \`k3s.sha256\` and \`k3s.images\` belong to one release. Replace them with those of ${version}.`
            : `Set \`k3s.version\` to ${version}.`}
        </Paragraph>
        <ManualUpgrade current={current} version={version} text={edited?.text ?? spec.text} />
      </>
    )
  return (
    <>
      {opened.revision !== spec.revision && (
        <SpecConflict before={opened.text} after={spec.text}>
          The upgrade keeps this change.
        </SpecConflict>
      )}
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
          onRefused={(refusal) => rereadIfStale(refusal, again)}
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
export const UpgradeScreen = ({ cluster }: { readonly cluster: ClusterOverview }) => {
  const { name, version, conditions = [] } = cluster
  const hosts = usePage().live.hosts.filter((host) => host.cluster === name)
  const spec = useQuery('cluster.spec', { params: { name } }, version)
  const choices = useQuery('spec.upgrades', { params: { name } }, version)
  const mayPlan = useHasPermission('operate')
  if (spec.value === null || choices.value === null) return <Loading />
  const [newer] = choices.value.versions
  const isStopped = conditions.some(({ reason }) => reason === 'UpgradeStopped')
  const available = newer === undefined ? '' : `; ${newer} is available`
  return (
    <>
      <StatusHeadline
        sentence={
          isStopped
            ? `The upgrade to ${String(version)} was stopped; ${name} runs k3s ${formatRunningVersions(hosts)}.`
            : `${name} is on k3s ${formatClusterVersion(hosts, version)}${available}.`
        }
        lines={[
          describeSource(choices.value),
          ...(mayPlan ? [] : ['An operator or an admin can upgrade it.']),
        ]}
      >
        {isStopped && (
          <p class="does">
            <ActionButton first route="cluster.forecast" request={{ params: { name }, query: {}, body: {} }}>
              Continue the upgrade…
            </ActionButton>
          </p>
        )}
      </StatusHeadline>
      {mayPlan && (
        <VersionForm
          current={{ cluster: name, spec: spec.value, again: spec.again }}
          choices={choices.value}
        />
      )}
    </>
  )
}
