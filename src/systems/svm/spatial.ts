import { openScene } from './parts/scene.ts'
import { localFields, spatialState } from './parts/spatial-machine.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option } from '../define.ts'
import { machineOptions, machineSystem } from './parts/machine-options.ts'

const fit = { rows: 'int32', squaredErrors: 'float64', isUnfinished: 'boolean', ...localFields } as const
const messages = defineMessages({ fit })
const table = defineRecord('local', fit)

/**
 * Use this system for a regression whose law changes from place to place, such as water depth from the colours of a satellite image.
 *
 *   cover the two coordinates with a grid of centres c_j
 *   each worker, for some of the c_j:   f_j ← SVR on the rows near c_j, without their coordinates; send it to rank 0
 *   prediction for x at the place s:    Σ_j w_j·f_j(x) / Σ_j w_j, where w_j is a Gaussian of |s − c_j|
 *
 * Local SVRs and spatially weighted votes follow the abstract. The grid and the weights are our reading. A step is one line of the grid.
 */
export const svmSpatial = defineRoleSystem({
  ...machineSystem,
  id: 'svm-spatial',
  title: 'Spatially distributed SVMs',
  module: import.meta.url,
  summary: 'Workers train an SVR around each point of a grid. A prediction is a vote of the nearby SVRs, weighted by distance.',
  reference: {
    authors: 'Wang, Liu, Su, Wang',
    title: 'Bathymetry retrieval from optical images with spatially distributed support vector machines',
    venue: 'GIScience & Remote Sensing 56(3)',
    year: 2019,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates: 'the root mean squared error of the local SVRs on their own rows',
  bytesPerStep: '29 + 16d per local SVR and 8(d − 1) per support vector, to rank 0, for rows with d columns',
  lacks: ['maxIter'],
  workloads: ['svr/bathymetry', 'svr/bathymetry-2', 'svr/bathymetry-3'],
  deviations: [
    'The grid covers the bounding box of the rows with equally many cells along both axes, so cells need not be square.',
    'Each local SVR standardises its own rows, so `gamma` refers to standardised columns.',
    'The workloads are generated scenes. The paper uses an IKONOS-2 image and depths from airborne LiDAR.',
  ],
  tuning:
    'Raise `grid` if the errors still form regions on a map. Raise `radius` or `leastRows` if the test error is far above the reported error. ' +
    'At most `grid`² workers are used.',
  rows: 'all',
  takesWeights: true,
  options: {
    ...machineOptions,
    xColumn: option.integer({ default: 0, min: 0, doc: 'column with the first coordinate, from 0' }),
    yColumn: option.integer({ default: 1, min: 0, doc: 'column with the second coordinate, from 0' }),
    grid: option.integer({ default: 10, min: 1, max: 100, doc: 'number of cells along each axis; 1 gives one global SVR' }),
    radius: option.number({ default: 1, min: 0, doc: 'an SVR learns from the rows within this distance of its centre, in cells' }),
    leastRows: option.integer({ default: 30, min: 1, doc: 'the radius grows until it includes this number of rows' }),
    bandwidth: option.number({ default: 0.6, min: 1e-3, doc: 'standard deviation of the Gaussian that weights the votes, in cells' }),
  },
  stateFrom: 'rank 0',
  metric: { name: 'rmse', better: 'lower' },
  roles: {
    *site(site) {
      const { options, rank, worldSize, width } = site
      const { send, receive } = messages.on(site)
      const scene = openScene(site)
      /** Only rank 0 collects the local SVRs. */
      const locals = table.fromState(site.resumed)
      const { grid } = options
      const numCells = grid * Math.min(grid, site.maxSteps)
      /** This worker's SVRs that no step has collected yet. */
      const own: typeof locals = []
      let next = site.firstStep * grid

      for (let line = site.firstStep, goesOn = line < site.maxSteps; goesOn && line < grid; line++) {
        const end = (line + 1) * grid
        // Workers that would wait for the end of this line train cells of the next lines.
        for (; next < Math.min(numCells, worldSize * Math.ceil(end / worldSize)); next++) {
          if (next % worldSize !== rank) continue
          const centre = Float64Array.of((next % grid) + 0.5, Math.floor(next / grid) + 0.5)
          own.push(scene.train(centre, scene.rowsNear(centre)))
        }
        for (let cell = end - grid; cell < end; cell++) {
          const owner = cell % worldSize
          if (rank === 0) locals.push(owner === 0 ? own.shift()! : yield* receive('fit', owner))
          else if (owner === rank) yield* send(0, 'fit', own.shift()!)
        }
        const total = (name: 'rows' | 'squaredErrors'): number => locals.reduce((sum, local) => sum + local[name], 0)
        goesOn = yield* site.step(Math.sqrt(total('squaredErrors') / total('rows')), () => table.toState(locals))
      }

      if (rank > 0) return {}
      const kernel = { ...options, gamma: options.gamma || 1 / (width - 2) }
      const state = spatialState({ kernel, grid: scene.grid, bandwidth: options.bandwidth, locals })
      const unfinished = options.grid ** 2 - locals.filter((local) => !local.isUnfinished).length
      return { state: { ...state, ...(unfinished > 0 && { unfinished: { shape: [1], values: Float64Array.of(unfinished) } }) } }
    },
  },
})
