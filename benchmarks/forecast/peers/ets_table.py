"""Forecasts all series of a CSV file with AutoETS, and prints the seconds of that call. Arguments: file, output, season, horizon, jobs."""
import sys
import time

import pandas as pd
from statsforecast import StatsForecast
from statsforecast.models import AutoETS

if __name__ == "__main__":
    season, horizon, jobs = map(int, sys.argv[3:])
    table = pd.read_csv(sys.argv[1], parse_dates=["ds"])
    started = time.perf_counter()
    models = StatsForecast([AutoETS(season_length=season)], freq={12: "MS", 4: "QS", 1: "YS"}[season], n_jobs=jobs)
    found = models.forecast(df=table, h=horizon, level=[80])
    print(time.perf_counter() - started)
    names = {"AutoETS": "forecast", "AutoETS-lo-80": "lower", "AutoETS-hi-80": "upper"}
    found.rename(columns=names).to_json(sys.argv[2], orient="records", date_format="iso")
