import type { ComponentChildren } from 'preact'
import { Time } from './text.tsx'

type Props = {
  readonly title: string
  readonly age?: number | undefined
  readonly children: ComponentChildren
}

/** Its name on the left, with how old its content is; that on the right. */
export const Part = ({ title, age, children }: Props) => (
  <section>
    <h2>
      {title}{' '}
      {age !== undefined && (
        <small>
          <Time at={age} as="ago" />
        </small>
      )}
    </h2>
    {children}
  </section>
)

/** Names and values; those without a value are left out. */
export const Facts = ({ facts }: { readonly facts: readonly (readonly [string, ComponentChildren])[] }) => (
  <dl>
    {facts.map(
      ([name, value]) =>
        Boolean(value) && (
          <div>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ),
    )}
  </dl>
)
