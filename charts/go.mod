module etcd-usher/charts

go 1.27.0
